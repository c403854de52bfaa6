using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Specifies how a producer writes.</summary>
internal enum WriterKind
{
    Plain,
    Idempotent,
    Transactional,
}

/// <summary>
/// Produces to either cluster: with all codecs, headers and tombstones, and with transactions of both protocols that span partitions,
/// commit offsets, are aborted or are left open. Its sequences begin at 0, so producers of the two clusters share ids and sequences.
/// </summary>
internal sealed class SiteWriter(SiteClient client, MirrorModel model, string name, WriterKind kind)
{
    private const int Keys = 6;

    private readonly Dictionary<Partition, int> sequences = [];
    private readonly List<AcknowledgedRecord> inTransaction = [];
    private readonly bool hasOwnEpochs = client.Process.Random.Chance(500);
    private readonly bool isAtDestination = name.StartsWith(MirrorSetup.DestinationPrefix, StringComparison.Ordinal);
    private (long Id, short Epoch)? session;
    private bool isOutOfStep;
    private int written;

    /// <summary>Gets where the offsets of transactions are noted; null if they have none.</summary>
    public OffsetModel? Offsets { get; init; }

    /// <summary>Gets the producer id; -1 without one.</summary>
    public long Id => session?.Id ?? -1;

    private SeededRandom Random => client.Process.Random;

    /// <summary>Gets a producer id, if it needs one and has none.</summary>
    public async Task InitAsync()
    {
        if (session is not null || kind == WriterKind.Plain)
            return;
        sequences.Clear();
        bool isTransactional = kind == WriterKind.Transactional;
        (InitProducerIdResponse given, ErrorCode error) = await client.AskAsync<InitProducerIdResponse>(
            isTransactional ? client.Transaction(name) : () => Task.FromResult<string?>(client.Site.Nodes[0].Host.Name),
            new InitProducerIdRequest
            {
                TransactionalId = isTransactional ? name : null,
                TransactionTimeoutMs = isAtDestination ? 30_000 : 4000,
            },
            Requests.InitProducerIdVersion,
            static answer => answer.ErrorCode
        );
        if (error != ErrorCode.None)
            throw new BrokenPromiseException($"{name} gets no producer id: {error.KafkaName()}");
        session = (given.ProducerId, given.ProducerEpoch);
        if (isAtDestination && isTransactional)
            model.OwnProducers.Add(given.ProducerId);
    }

    /// <summary>Writes to random partitions for as long as a condition holds.</summary>
    public async Task RunAsync(Func<bool> goesOn, int longestPauseMs)
    {
        while (goesOn())
        {
            if (client.Site.Partitions is { Count: > 0 } all)
                await WriteAsync([.. Enumerable.Range(0, 1 + Random.Below(3)).Select(_ => Random.Pick(all))]);
            await client.PauseAsync(longestPauseMs);
        }
    }

    /// <summary>Writes a batch to each partition, in one transaction if it has any. Returns the first error.</summary>
    public async Task<ErrorCode> WriteAsync(IReadOnlyList<Partition> partitions)
    {
        await InitAsync();
        inTransaction.Clear();
        ErrorCode error = ErrorCode.None;
        foreach (Partition partition in partitions.TakeWhile(_ => error == ErrorCode.None))
        {
            if (kind == WriterKind.Transactional && !hasOwnEpochs)
                error = await AddAsync(partition);
            if (error == ErrorCode.None)
                error = await ProduceAsync(partition);
            if (kind == WriterKind.Transactional && !isAtDestination)
                await client.PauseAsync(Random.Chance(100) ? 3000 : 100);
        }

        if (kind == WriterKind.Transactional)
        {
            if (error == ErrorCode.None && Offsets is not null && Random.Chance(400))
                error = await CommitOffsetAsync(OffsetModel.Jobs, partitions[0], Offsets.Next(OffsetModel.Jobs, partitions[0]));
            // Left open, until the timeout or the next session.
            if (!isAtDestination && Random.Chance(60))
                session = null;
            else
                await EndAsync(commits: error == ErrorCode.None && Random.Chance(700));
        }

        if (isOutOfStep || (error != ErrorCode.None && !isAtDestination))
            (session, isOutOfStep) = (null, false);
        return error;
    }

    /// <summary>Writes one record, and commits an offset in its transaction or after it. Returns whether the record is committed.</summary>
    public async Task<bool> PutAsync(
        Partition partition,
        string key,
        string value,
        (string Group, Partition Input, long Offset)? commit = null
    )
    {
        await InitAsync();
        bool isTransactional = kind == WriterKind.Transactional,
            isWritten =
                (!isTransactional || hasOwnEpochs || await AddAsync(partition) == ErrorCode.None)
                && await ProduceAsync(partition, (key, value)) == ErrorCode.None;
        if (isWritten && commit is var (group, input, offset))
        {
            if (isTransactional)
                isWritten = await CommitOffsetAsync(group, input, offset) == ErrorCode.None;
            else
                await new SiteMember(client, group).CommitAsync(input, offset);
        }

        if (!isTransactional)
            return isWritten;
        await EndAsync(commits: isWritten);
        session = isWritten ? session : null;
        return session is not null;
    }

    private async Task<ErrorCode> ProduceAsync(Partition partition, (string Key, string Value)? given = null)
    {
        int sequence = sequences.GetValueOrDefault(partition);
        var options = new RecordBatchOptions { Compression = Random.Chance(600) ? CompressionType.None : (CompressionType)Random.Below(5) };
        if (session is var (id, epoch))
            options = options with
            {
                ProducerId = new ProducerId(id),
                ProducerEpoch = epoch,
                BaseSequence = sequence,
                IsTransactional = kind == WriterKind.Transactional,
            };
        // At the destination no key is repeated, so that the cleaner keeps what was acknowledged.
        string[] keys = given is var (only, _)
            ? [only]
            :
            [
                .. Enumerable
                    .Range(0, Random.Pick([1, 1, 2, 3]))
                    .Select(_ => isAtDestination ? $"{name}-{++written}" : $"key{Random.Below(Random.Chance(700) ? Keys : Keys * 10)}"),
            ];
        ProduceRequest request = Requests.Produce(partition, Batch(keys, options, given?.Value));
        request.TransactionalId = kind == WriterKind.Transactional ? name : null;
        (ProduceResponse response, ErrorCode error) = await client.AskAsync<ProduceResponse>(
            client.Leader(partition),
            request,
            hasOwnEpochs ? (short)12 : (short)11,
            static answer => answer.Responses[0].PartitionResponses[0].ErrorCode
        );
        if (error == ErrorCode.None)
            sequences[partition] = sequence + keys.Length;
        if (isAtDestination)
            Check(partition, keys, error, error == ErrorCode.None ? response.Responses[0].PartitionResponses[0].BaseOffset : -1);
        return error;
    }

    private void Check(Partition partition, string[] keys, ErrorCode error, long offset)
    {
        if (
            error is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.DuplicateSequenceNumber
            || (kind == WriterKind.Idempotent && error is ErrorCode.InvalidProducerEpoch or ErrorCode.InvalidTxnState)
        )
        {
            if (!model.MayHaveLost)
                throw new BrokenPromiseException(
                    $"a new producer is taken for a mirrored one: {partition} tells {name} {error.KafkaName()}"
                );
            isOutOfStep = true;
        }

        if (error != ErrorCode.None)
        {
            model.Seen.Add("write refused");
            return;
        }

        if (!model.Ordered.Contains(partition.Topic))
            throw new BrokenPromiseException($"a client has written to {partition} before its ending: {keys[0]}");
        inTransaction.AddRange(
            keys.Select((key, index) => new AcknowledgedRecord(partition, offset + index, key, kind == WriterKind.Transactional))
        );
        model.Acknowledged.AddRange(inTransaction[^keys.Length..]);
    }

    private byte[] Batch(string[] keys, RecordBatchOptions options, string? value)
    {
        using RecordBatchBuilder builder = new(options);
        long nowMs = client.Process.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (string key in keys)
        {
            string id = value ?? $"{name}-{++written}";
            bool isTombstone = value is null && !isAtDestination && Random.Chance(250);
            RecordHeader[] headers =
                isTombstone || Random.Chance(300) ? [RecordHeader.FromText("id", id), RecordHeader.FromText("empty", null)] : [];
            builder.Append(
                nowMs - (value is null ? Random.Below(500) : 0),
                Encoding.UTF8.GetBytes(key),
                isTombstone ? null : Encoding.UTF8.GetBytes(id),
                headers
            );
        }

        return builder.BuildArray();
    }

    private async Task<ErrorCode> AddAsync(Partition partition)
    {
        var request = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = name,
            V3AndBelowProducerId = Id,
            V3AndBelowProducerEpoch = session!.Value.Epoch,
        };
        AddPartitionsToTxnRequest.AddPartitionsToTxnTopic added = request.V3AndBelowTopics.Add();
        added.Name = partition.Topic;
        added.Partitions.Add(partition.Index);
        return (
            await client.AskAsync<AddPartitionsToTxnResponse>(client.Transaction(name), request, 3, static answer =>
                answer.ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode
            )
        ).Error;
    }

    private async Task<ErrorCode> CommitOffsetAsync(string group, Partition partition, long offset)
    {
        (long id, short epoch) = session!.Value;
        var add = new AddOffsetsToTxnRequest
        {
            TransactionalId = name,
            ProducerId = id,
            ProducerEpoch = epoch,
            GroupId = group,
        };
        if (
            !hasOwnEpochs
            && await client.AskAsync<AddOffsetsToTxnResponse>(client.Transaction(name), add, 3, static answer => answer.ErrorCode)
                is (_, not ErrorCode.None and var error)
        )
            return error;
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = name,
            GroupId = group,
            ProducerId = id,
            ProducerEpoch = epoch,
        };
        TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic topic = request.Topics.Add();
        topic.Name = partition.Topic;
        TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition entry = topic.Partitions.Add();
        (entry.PartitionIndex, entry.CommittedOffset, entry.CommittedMetadata) = (partition.Index, offset, "");
        return (
            await client.AskAsync<TxnOffsetCommitResponse>(
                client.Group(group),
                request,
                hasOwnEpochs ? (short)5 : (short)4,
                static answer => answer.Topics[0].Partitions[0].ErrorCode
            )
        ).Error;
    }

    private async Task EndAsync(bool commits)
    {
        (long id, short epoch) = session!.Value;
        (EndTxnResponse ended, ErrorCode error) = await client.AskAsync<EndTxnResponse>(
            client.Transaction(name),
            new EndTxnRequest
            {
                TransactionalId = name,
                ProducerId = id,
                ProducerEpoch = epoch,
                Committed = commits,
            },
            hasOwnEpochs ? (short)5 : (short)4,
            static answer => answer.ErrorCode
        );
        if (error != ErrorCode.None)
        {
            session = null;
            return;
        }

        inTransaction.ForEach(each => each.IsCommitted = commits);
        if (!hasOwnEpochs)
            return;
        session = (ended.ProducerId, ended.ProducerEpoch);
        sequences.Clear();
    }
}
