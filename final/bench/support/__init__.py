"""What the benchmarks share: servers, workloads, recorded results and reports."""
