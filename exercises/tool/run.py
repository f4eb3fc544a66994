"""Runs a module of the tool as a program: python3 exercises/tool/run.py project.warmup [ARGUMENT...].

Python puts this file's folder on the import path, so the module finds the other packages.
"""
import runpy
import sys

runpy.run_module(sys.argv.pop(1), run_name="__main__", alter_sys=True)
