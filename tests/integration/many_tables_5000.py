"""many_tables.py with 5,000 SST files."""
from kiwi.check import run
from many_tables import main

if __name__ == "__main__":
    run(main, tables=(5000, 5000))
