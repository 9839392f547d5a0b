"""The merge of phases in NumPy, for MergeComparison. It begins by printing the version of NumPy.

The first line of its input has the contributions. Each further line names a way to merge them, and the seconds for which to repeat it. The
answer is one line of JSON.
"""
import json
import math
import sys
import time

import numpy as np

STEP = 2 * math.pi / 65536


def one_by_one(rows, weights):
    """Adds each message when it arrives, as a node in Python would."""
    total = np.zeros(rows.shape[1], np.complex128)
    for row, weight in zip(rows, weights.tolist()):
        total += weight * np.exp(row * (1j * STEP))
    return np.angle(total)


def as_matrix(rows, weights):
    """Merges one batch in single precision, for which NumPy's sine and cosine use vector instructions."""
    angles = rows.astype(np.float32)
    angles *= np.float32(STEP)
    return np.arctan2(weights @ np.sin(angles), weights @ np.cos(angles))


def measure(merge, rows, weights, seconds):
    start, count = time.perf_counter(), 0
    while count == 0 or time.perf_counter() - start < seconds:
        phases = merge(rows, weights)
        count += 1
    return {'Seconds': (time.perf_counter() - start) / count, 'Phases': phases.tolist()}


def main():
    print(np.__version__, flush=True)
    given = json.loads(input())
    weights = np.array(given['Weights'], np.float32)
    rows = np.array(given['Rows'], np.uint16).reshape(len(weights), -1)
    merges = {merge.__name__: merge for merge in (one_by_one, as_matrix)}
    for line in sys.stdin:
        name, seconds = line.split()
        print(json.dumps(measure(merges[name], rows, weights, float(seconds))), flush=True)


if __name__ == '__main__':
    main()
