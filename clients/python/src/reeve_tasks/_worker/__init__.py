"""The worker. The poller holds an `Attempt` for each task, and the handler holds a `Run`, maybe in another process."""
