"""What the Python tests and the benchmarks share. A test script looks like this:

    #!/usr/bin/env tests/support/python
    from cairntest.check import equal, main, test
    from cairntest.processes import Cluster

    @test
    def every_node_answers():
        with Cluster() as cluster, cluster[2].connect() as sql:
            equal("1", sql.query("SELECT 1").value)

    main()

The runner    check: @test, assertions, main
Ports         ports
Clusters      processes (cairnd), local_cluster (cairn cluster), secure (with TLS), stir (moves leaders),
              prompt_node and group_cluster (chapter nodes)
Clients       pgwire (SQL), etcd_tools, browser, typist (a program at a terminal)
Workloads     workload (client threads), bank
Other servers postgres, kubernetes, collector (OpenTelemetry)
"""
