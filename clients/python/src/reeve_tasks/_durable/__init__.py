"""Durable handlers. The console replays them, so this side only makes calls and runs functions."""
