using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Load.Requests;

/// <summary>Compares the CPU time of a node for requests that name 1,000 topics or groups, and ten times as many.</summary>
internal sealed class LargeRequestBench(NodeProcess node, Stream connection)
{
    private const int Few = 1000,
        Many = 10_000,
        EntriesMeasured = 100_000;

    private static readonly Func<string[], (IRequest Request, short Version)>[] Requests =
    [
        static names =>
            (
                new OffsetCommitRequest
                {
                    GroupId = "g",
                    Topics = Each<OffsetCommitRequest.OffsetCommitRequestTopic>(names, static name =>
                        new() { Name = name, Partitions = [new()] }
                    ),
                },
                8
            ),
        static names =>
            (
                new OffsetFetchRequest
                {
                    GroupId = "g",
                    Topics = Each<OffsetFetchRequest.OffsetFetchRequestTopic>(names, static name =>
                        new() { Name = name, PartitionIndexes = [0] }
                    ),
                },
                7
            ),
        static names =>
            (
                new OffsetDeleteRequest
                {
                    GroupId = "g",
                    Topics = Each<OffsetDeleteRequest.OffsetDeleteRequestTopic>(names[1..], static name =>
                        new() { Name = name, Partitions = [new()] }
                    ),
                },
                0
            ),
        static names =>
            (new MetadataRequest { Topics = Each<MetadataRequest.MetadataRequestTopic>(names, static name => new() { Name = name }) }, 9),
        static names =>
            (
                new ListOffsetsRequest
                {
                    ReplicaId = -1,
                    Topics = Each<ListOffsetsRequest.ListOffsetsTopic>(names, static name =>
                        new() { Name = name, Partitions = [new() { Timestamp = -1 }] }
                    ),
                },
                7
            ),
        static names =>
            (
                new FetchRequest
                {
                    Topics = Each<FetchRequest.FetchTopic>(names, static name => new() { Topic = name, Partitions = [new()] }),
                },
                12
            ),
        static names =>
            (
                new OffsetForLeaderEpochRequest
                {
                    Topics = Each<OffsetForLeaderEpochRequest.OffsetForLeaderTopic>(names, static name =>
                        new() { Topic = name, Partitions = [new()] }
                    ),
                },
                4
            ),
        static names =>
            (
                new DescribeProducersRequest
                {
                    Topics = Each<DescribeProducersRequest.TopicRequest>(names, static name =>
                        new() { Name = name, PartitionIndexes = [0] }
                    ),
                },
                0
            ),
        static names => (new FindCoordinatorRequest { CoordinatorKeys = [.. names] }, 4),
        static names => (new DescribeGroupsRequest { Groups = [.. names] }, 5),
    ];

    public static async Task RunAsync(string executable)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-load-");
        try
        {
            var setup = new NodeSetup(folder.FullName, FreePorts.NextPair());
            await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(executable), setup, CancellationToken.None);
            string[] names = [.. Enumerable.Range(0, Many).Select(static i => $"topic-{i}")];
            await CreateAsync(setup.Bootstrap, names);
            using var client = new TcpClient { NoDelay = true };
            await client.ConnectAsync(node.EndPoint);
            var bench = new LargeRequestBench(node, client.GetStream());
            await bench.AskAsync(EncodedRequest.Encode(new FindCoordinatorRequest { Key = "g" }, 3));
            Console.WriteLine($"| request | CPU-ms for {Few:#,0} names | for {Many:#,0} | ratio |\n|---|---:|---:|---:|");
            foreach (var create in Requests)
            {
                (double few, double many) = (double.MaxValue, double.MaxValue);
                // The least of several rounds, because the JIT compiler and the log cleaner add to some.
                for (int round = 0; round < 3; round++)
                {
                    few = Math.Min(few, await bench.MeasureAsync(create(names[..Few]), EntriesMeasured / Few));
                    many = Math.Min(many, await bench.MeasureAsync(create(names), EntriesMeasured / Many));
                }

                Console.WriteLine($"| {create(names).Request.Key} | {few:0.00} | {many:0.0} | {many / few:0.0} |");
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static MessageArray<T> Each<T>(string[] names, Func<string, T> entry) => new(names.Select(entry));

    private static async Task CreateAsync(string bootstrap, string[] names)
    {
        await using var client = KafkaClient.Create(
            ClientOptions.For(bootstrap) with
            {
                RequestTimeout = Limits.PartitionsStep,
                OperationTimeout = Limits.PartitionsStep,
            }
        );
        foreach (string[] some in names.Chunk(Few))
        foreach (var created in await client.Admin.Topics.CreateAsync([.. some.Select(static name => new NewTopic(name, 1, 1))]))
            created.ThrowIfFailed();
    }

    private static ErrorCode ErrorIn(byte[] frame, ApiKey key, short version)
    {
        var reader = new WireReader(frame);
        MessageFrame.ReadResponseHeader(ref reader, key, version);
        IResponse response = MessageCatalog.CreateResponse(key)!;
        response.Read(ref reader, version);
        List<short> errors = [];
        response.CollectErrors(version, errors);
        return (ErrorCode)errors.Find(static error => error != 0);
    }

    private async Task<double> MeasureAsync((IRequest Request, short Version) asked, int times)
    {
        byte[] frame = EncodedRequest.Encode(asked.Request, asked.Version);
        // Partitions and coordinators may still be loading, and a refusal would cost less than the work.
        for (
            var waited = Stopwatch.StartNew();
            ErrorIn(await AskAsync(frame), asked.Request.Key, asked.Version) is not ErrorCode.None and var error;

        )
        {
            if (waited.Elapsed > Limits.Settling)
                throw new ProgramFailedException($"{asked.Request.Key} is answered with {error}");
            await Task.Delay(Limits.IdleStep);
        }

        TimeSpan before = Machine.ProcessorTime(node.ProcessId);
        for (int i = 0; i < times; i++)
            await AskAsync(frame);
        return (Machine.ProcessorTime(node.ProcessId) - before).TotalMilliseconds / times;
    }

    private async Task<byte[]> AskAsync(byte[] request)
    {
        await connection.WriteAsync(request);
        byte[] size = new byte[sizeof(int)];
        await connection.ReadExactlyAsync(size);
        byte[] response = new byte[BinaryPrimitives.ReadInt32BigEndian(size)];
        await connection.ReadExactlyAsync(response);
        return response;
    }
}
