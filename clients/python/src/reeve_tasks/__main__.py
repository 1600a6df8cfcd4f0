"""`python -m reeve_tasks`."""

import sys

from ._worker.command import main

if __name__ == "__main__":
    sys.exit(main())
