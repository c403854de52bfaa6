using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Load.Mirrors;

/// <summary>Runs the connector of MirrorMaker 2 that copies records, tuned for throughput, in a standalone Connect worker.</summary>
internal sealed class MirrorMaker : IDisposable
{
    private readonly Process process;

    /// <summary>Starts the worker. Its warnings go to the console.</summary>
    public MirrorMaker(KafkaPeer peer, string source, Destination destination, string topic)
    {
        string target = destination.Node.Setup.Bootstrap,
            worker = destination.PathOf("worker.properties"),
            connector = destination.PathOf("connector.properties");
        File.WriteAllText(
            worker,
            $"""
            bootstrap.servers={target}
            listeners=http://127.0.0.1:{FreePorts.NextPair()}
            plugin.discovery=service_load
            offset.storage.file.filename={destination.PathOf("offsets")}
            key.converter=org.apache.kafka.connect.converters.ByteArrayConverter
            value.converter=org.apache.kafka.connect.converters.ByteArrayConverter
            producer.compression.type=lz4
            producer.batch.size=262144
            producer.linger.ms=20
            producer.max.in.flight.requests.per.connection=5
            producer.enable.idempotence=true
            """
        );
        File.WriteAllText(
            connector,
            $"""
            name=bench
            connector.class=org.apache.kafka.connect.mirror.MirrorSourceConnector
            tasks.max=2
            topics={topic}
            source.cluster.alias=source
            target.cluster.alias=target
            source.cluster.bootstrap.servers={source}
            target.cluster.bootstrap.servers={target}
            source.consumer.max.poll.records=5000
            source.consumer.receive.buffer.bytes=-1
            replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
            replication.factor=1
            offset-syncs.topic.location=target
            offset-syncs.topic.replication.factor=1
            sync.topic.acls.enabled=false
            """
        );
        ProcessStartInfo start = peer.Distribution.Describe(["connect-standalone", worker, connector], "-Xms1g -Xmx1g");
        (start.RedirectStandardOutput, start.StandardOutputEncoding) = (false, null);
        (start.RedirectStandardError, start.StandardErrorEncoding) = (false, null);
        process = Process.Start(start) ?? throw new ProgramFailedException("MirrorMaker 2 did not start");
    }

    public int ProcessId => process.Id;

    public void Dispose()
    {
        process.Kill(entireProcessTree: true);
        process.WaitForExit();
        process.Dispose();
    }
}
