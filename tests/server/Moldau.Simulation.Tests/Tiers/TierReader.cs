using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;
using Moldau.Simulation.Tests.Transactions;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>Reads tiered partitions from any of their replicas, over and over, and looks up records by their time.</summary>
internal sealed class TierReader(
    SimulatedProcess process,
    ClusterLedger ledger,
    IReadOnlyDictionary<Partition, TieredLedger> logs,
    TransactionLedger transactions
) : NodeClient(process, ledger)
{
    private const short ListOffsetsVersion = 7;
    private const long LargestTimestamp = -3;
    private const int AttemptsMax = 100;

    private readonly SortedDictionary<Partition, long> positions = [];

    /// <summary>Reads for good, and changes the node now and then.</summary>
    public Task RunAsync() =>
        AttemptAsync(async () =>
        {
            while (!Random.Chance(100))
            {
                await ReadSomeAsync();
                if (Random.Chance(400))
                    await LookUpAsync(Random.Pick([.. logs.Keys]));
                await PauseAsync();
            }

            throw new IOException("another node");
        });

    /// <summary>Reads a replica as <c>read_committed</c> from its start, which may move meanwhile, to an offset.</summary>
    public async Task<(long Start, List<(FetchedRecord Record, bool IsAborted)> Content)> ReadAllAsync(
        Partition partition,
        Func<long> findStart,
        long end
    )
    {
        List<(FetchedRecord, bool)> content = [];
        long start = findStart();
        for (int failures = 0; (positions[partition] = start + content.Count) < end; )
        {
            FetchResponse.PartitionData data = (await FetchAsync([partition], isCommitted: true)).Responses[0].Partitions[0];
            content.AddRange(Take(partition, data, isCommitted: true));
            if (data.Records.Length > 0)
                continue;
            if (++failures == AttemptsMax)
                throw new BrokenPromiseException(
                    $"{partition} cannot be read at offset {start + content.Count} on {await Route()}: {((ErrorCode)data.ErrorCode).KafkaName()}"
                );
            if (findStart() > start + content.Count)
                (start, content) = (findStart(), []);
            await PauseAsync();
        }

        return (start, content);
    }

    private async Task ReadSomeAsync()
    {
        foreach ((Partition partition, TieredLedger log) in logs)
        {
            if (!positions.TryGetValue(partition, out long position) || (position >= log.End && Random.Chance(500)))
                positions[partition] = Random.Chance(500) ? log.Start : Random.Between(log.Start, Math.Max(log.Start, log.End));
        }

        bool isCommitted = Random.Chance(600);
        foreach (FetchResponse.FetchableTopicResponse topic in (await FetchAsync([.. logs.Keys], isCommitted)).Responses)
        {
            foreach (FetchResponse.PartitionData data in topic.Partitions)
                Take(new Partition(topic.Topic, data.PartitionIndex), data, isCommitted);
        }
    }

    private Task<FetchResponse> FetchAsync(Partition[] partitions, bool isCommitted)
    {
        FetchRequest request = Requests.Fetch(partitions.Select(each => (each, positions[each])), maxWaitMs: 500);
        request.IsolationLevel = (sbyte)(isCommitted ? 1 : 0);
        request.MaxBytes = Random.Pick([300, 2000, 1 << 20, 1 << 20]);
        return AskAsync(request, Requests.FetchVersion);
    }

    private List<(FetchedRecord Record, bool IsAborted)> Take(Partition partition, FetchResponse.PartitionData data, bool isCommitted)
    {
        var error = (ErrorCode)data.ErrorCode;
        // The start has moved, or this replica is behind. The starts of all replicas are watched.
        if (error == ErrorCode.OffsetOutOfRange)
            positions.Remove(partition);
        if (error == ErrorCode.OffsetOutOfRange || !IsAnswer(partition, error))
            return [];
        List<(FetchedRecord Record, bool IsAborted)> records = FetchedRecord.Of(partition, data, positions[partition]);
        foreach ((FetchedRecord record, bool isAborted) in records)
        {
            if (record.Offset != positions[partition])
                throw new BrokenPromiseException($"{partition}: offset {record.Offset} stands where {positions[partition]} should");
            positions[partition]++;
            logs[partition].Read(record);
            if (isCommitted && partition.Topic == TierPlan.Payments && record.Value is { } value)
                transactions.Seen(value, !isAborted);
        }

        return records;
    }

    private async Task LookUpAsync(Partition partition)
    {
        TieredLedger log = logs[partition];
        if (log.Certain.ToList() is not { Count: > 0 } records)
            return;
        bool isLargest = Random.Chance(200);
        FetchedRecord sought = isLargest ? records.MaxBy(static each => each.TimestampMs) : Random.Pick(records);
        var request = new ListOffsetsRequest { ReplicaId = -1 };
        ListOffsetsRequest.ListOffsetsTopic topic = request.Topics.Add();
        topic.Name = partition.Topic;
        ListOffsetsRequest.ListOffsetsPartition asked = topic.Partitions.Add();
        (asked.PartitionIndex, asked.Timestamp) = (partition.Index, isLargest ? LargestTimestamp : sought.TimestampMs);
        var answer = (await AskAsync(request, ListOffsetsVersion)).Topics[0].Partitions[0];
        // A leader that does not know of its successor finds nothing among the records that it lacks.
        if (!IsAnswer(partition, (ErrorCode)answer.ErrorCode) || (answer.LeaderEpoch < sought.Epoch && (isLargest || answer.Offset < 0)))
            return;
        if (!isLargest)
            log.Found(sought, answer.Offset);
        else if (answer.Timestamp < sought.TimestampMs && !log.MayBeDeleted(sought.Offset, sought.TimestampMs))
            throw new BrokenPromiseException($"{partition}: the largest timestamp is said to be {answer.Timestamp}, and there is {sought}");
    }

    private static bool IsAnswer(Partition partition, ErrorCode error) =>
        error == ErrorCode.None
        || (
            Requests.IsTransient(error) || error is ErrorCode.ReplicaNotAvailable or ErrorCode.OffsetNotAvailable
                ? false
                : throw new BrokenPromiseException($"{partition} refuses to be read: {error.KafkaName()}")
        );
}
