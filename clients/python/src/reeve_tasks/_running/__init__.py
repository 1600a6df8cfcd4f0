"""What a running handler needs: its `Run`, its thread or event loop, its log and its outcome."""
