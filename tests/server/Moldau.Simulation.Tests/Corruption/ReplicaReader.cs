using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;
using Moldau.Simulation.Tests.Tiers;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Reads the replicas on one node, and has every record and every gap checked.</summary>
internal sealed class ReplicaReader(SimulatedProcess process, ClusterLedger ledger, RecordChecks checks) : NodeClient(process, ledger)
{
    private const int AttemptsMax = 100;

    private readonly SortedDictionary<Partition, long> positions = [];

    /// <summary>Gets what tells whether an answer has to be right, see <see cref="Exposure.Watch"/>.</summary>
    public Func<Partition, Func<bool>> Watch { get; init; } = static _ => static () => true;

    /// <summary>Reads the lasting partitions for good, and goes back at random.</summary>
    public Task RunAsync() =>
        AttemptAsync(async () =>
        {
            while (true)
            {
                Partition partition = Random.Pick(CorruptionPlan.Lasting);
                long position = positions.GetValueOrDefault(partition);
                positions[partition] = Random.Chance(300) ? Random.Pick([0, Random.Between(0, position)]) : position;
                await ReadAsync(partition, Random.Chance(700), Random.Pick([300, 2000, 1 << 20]));
                await PauseAsync();
            }
        });

    /// <summary>Returns what <c>read_committed</c> shows of a replica below an offset.</summary>
    public async Task<List<FetchedRecord>> ReadAllAsync(Partition partition, long end)
    {
        List<FetchedRecord> content = [];
        positions[partition] = 0;
        for (int failures = 0; positions[partition] is var before && before < end; )
        {
            (ErrorCode error, List<FetchedRecord> visible) = await ReadAsync(partition, isCommitted: true, 1 << 20);
            content.AddRange(visible);
            if (positions[partition] > before)
                continue;
            if (++failures == AttemptsMax)
                throw new BrokenPromiseException($"{partition} cannot be read at offset {before} on {await Route()}: {error.KafkaName()}");
            await PauseAsync();
        }

        return content;
    }

    private async Task<(ErrorCode, List<FetchedRecord>)> ReadAsync(Partition partition, bool isCommitted, int bytes)
    {
        FetchRequest request = Requests.Fetch([(partition, positions[partition])], maxWaitMs: 0);
        (request.IsolationLevel, request.MaxBytes) = ((sbyte)(isCommitted ? 1 : 0), bytes);
        Func<bool> counts = Watch(partition);
        FetchResponse.PartitionData data = (await AskAsync(request, Requests.FetchVersion)).Responses[0].Partitions[0];
        var error = (ErrorCode)data.ErrorCode;
        // A follower may be behind.
        bool isBehind = error is ErrorCode.OffsetOutOfRange or ErrorCode.ReplicaNotAvailable or ErrorCode.OffsetNotAvailable;
        if (error != ErrorCode.None && !isBehind && !Requests.IsTransient(error))
            throw new BrokenPromiseException($"{partition} refuses to be read on {await Route()}: {error.KafkaName()}");
        try
        {
            return (error, error != ErrorCode.None || !counts() ? [] : Take(partition, data, isCommitted));
        }
        catch (BrokenPromiseException broken)
        {
            throw new BrokenPromiseException($"{broken.Message} (from {await Route()})", broken);
        }
    }

    private List<FetchedRecord> Take(Partition partition, FetchResponse.PartitionData data, bool isCommitted)
    {
        List<FetchedRecord> visible = [];
        foreach ((FetchedRecord record, bool isAborted) in FetchedRecord.Of(partition, data, positions[partition]))
        {
            if (record.Offset < positions[partition])
                throw new BrokenPromiseException($"{partition}: offset {record.Offset} follows {positions[partition] - 1}");
            checks.Skipped(partition, positions[partition], record.Offset);
            checks.Read(partition, record, isCommitted ? isAborted : null);
            positions[partition] = record.Offset + 1;
            if (!isAborted)
                visible.Add(record);
        }

        // A cleaned batch may end with offsets that have no records.
        long end = positions[partition];
        for (RecordBatchEnumerator batches = new(data.Records.ToMemory().Span); batches.MoveNext(); )
            end = Math.Max(end, batches.Current.LastOffset.Value + 1);
        checks.Skipped(partition, positions[partition], end);
        positions[partition] = end;
        return visible;
    }
}
