"""`python -m reeve_tasks`."""

from ._worker.command import exit_process, main

if __name__ == "__main__":
    exit_process(main())
