using Moldau.Client;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Mirroring.Service.Copying;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Runtime;

namespace Moldau.Mirroring.Service.Sources;

/// <summary>
/// Compares a part of a mirror's partition with the source, by reading both as a consumer. A part ends after a bounded time, also
/// without progress under a quota.
/// </summary>
internal sealed class PartitionComparison(MirrorHost host, MirrorCoordinator coordinator, Mirror mirror, ComparisonRequest part)
{
    private readonly OpenKeys open = new(part.OpenKeys);

    /// <summary>Reads a bounded part of both sides.</summary>
    /// <exception cref="MirrorException">The mirror has no such partition, or a side cannot be read.</exception>
    public async Task<Comparison> RunAsync()
    {
        (string sourceId, Ending? ending) = Find();
        // The copy first: whatever it has, or has trimmed, the source had before.
        ComparedLog copy = await DescribeAsync(isSource: false);
        // Read after the end of the copy, since facts are recorded before the append.
        CopyPosition? position = coordinator.StateLog.State.PositionOf($"{copy.TopicId}", part.Partition);
        long copiedEnd = position?.FinalEnd ?? (position is null && ending is not null ? 0 : copy.End),
            end = Math.Min(Math.Min(copy.End, copiedEnd), part.To ?? long.MaxValue),
            first = Math.Max(part.From, position?.Start ?? 0);
        if (first >= end && open.Count == 0)
            return new Comparison(end, end, 0, []);
        ComparedLog source = await DescribeAsync(isSource: true);
        if (sourceId != $"{source.TopicId}" && sourceId != $"{Uuid.Zero}")
            return new Comparison(end, end, 0, [new Difference(Math.Min(first, end), end, SourceFetcher.OtherTopic)]);

        var records = new RecordComparison(Explain(copy, source, position, ending), open);
        long next = Math.Max(first, source.Start);
        long beforeStart = first - Math.Max(part.From, source.Start),
            onlyHere = Math.Min(next, end) - Math.Max(first, copy.Start);
        if (next > part.From)
            records.Skip(Math.Max(0, beforeStart) + Math.Max(0, onlyHere));
        next = await CompareAsync(records, source, copy, next, end);
        if (open is { ResumeAt: { } resumed, Count: 0 })
            next = resumed;
        return records.ToResult(open.Count > 0 ? next : Math.Min(next, end), end);
    }

    private (string SourceId, Ending? Ending) Find()
    {
        string name = mirror.Definition.Name;
        Metadata.Image.TopicImage? here = host.Image.Topics.Find(part.Topic);
        Ending? ending =
            coordinator.StateLog.State.Endings.GetValueOrDefault(part.Topic) is { } known
            && known.Mirror == name
            && known.TopicId == $"{here?.Id}"
                ? known
                : null;
        string? sourceId = ending?.SourceId ?? host.TopicsOf(name).Find(each => each.Name == part.Topic)?.Source.TopicId.ToString();
        return sourceId is null || here?.Partition(part.Partition) is null
                ? throw MirrorException.Invalid($"the mirror '{name}' has no partition {part.Topic}-{part.Partition}")
            : mirror.Definition.From.Length == 0
                ? throw MirrorException.Invalid($"the definition of '{name}' is lost, and with it the source")
            : part.From < 0 || part.To < 0 ? throw MirrorException.Invalid("offsets cannot be negative")
            : (sourceId, ending);
    }

    private Explanations Explain(ComparedLog copy, ComparedLog source, CopyPosition? position, Ending? ending) =>
        new()
        {
            NowMs = host.NowMs,
            CopyStart = copy.Start,
            ExpiredMs =
                ending is not null ? long.MaxValue
                : !mirror.Definition.HasOwnRetention() || !copy.Has("delete") ? long.MinValue
                : copy.Limit("retention.bytes") is not null ? long.MaxValue
                : host.NowMs - copy.Limit("retention.ms") ?? long.MinValue,
            IsSourceCompacted = source.Has("compact") || source.Configs.Count == 0,
            TombstoneMs = copy.Has("compact") ? copy.Limit("delete.retention.ms") ?? long.MaxValue : null,
            EndedMs = ending?.At.ToUnixTimeMilliseconds(),
            Gaps = position?.Gaps ?? [],
            Aborts = position?.Aborts ?? [],
        };

    // Returns the offset with which to continue. Beyond the end, the logs are read only while keys are open.
    private async Task<long> CompareAsync(RecordComparison records, ComparedLog source, ComparedLog copy, long from, long end)
    {
        using MemoryLease lease = host.Memory.TakeBetween(2 * Limits.FetchBytesMin, 2 * Limits.PartitionFetchBytes);
        long next = from,
            began = host.Time.GetTimestamp();
        bool areEndsOld = from < end,
            isThrottled = false;
        for (long bytes = 0; (next < end && open.ResumeAt is null) || open.Count > 0; bytes += lease.Bytes)
        {
            if (
                (next > from || isThrottled)
                && (bytes + records.DecodedBytes >= Limits.ComparisonBytes || host.Time.GetElapsedTime(began) >= Limits.ComparisonTime)
            )
                break;
            if (next < end && next >= source.End)
            {
                if (open.ResumeAt is null)
                    records.Differ(next, end, $"the source's log ends at offset {source.End}");
                next = end;
            }
            else if (next >= Math.Max(source.End, copy.End) && areEndsOld)
                // A cleaner may have removed a record for one that was written after the ends were read.
                (copy, source, areEndsOld) = (await DescribeAsync(isSource: false), await DescribeAsync(isSource: true), false);
            else if (next >= Math.Max(source.End, copy.End))
                records.CloseKeys();
            else if (await CompareFetchAsync(records, (source, copy), next, end, (int)lease.Bytes / 2) is { } reached)
                (next, isThrottled) = (reached, reached == next);
            else
                return next > from ? next : throw new MirrorException(ErrorCode.OffsetNotAvailable, $"offset {next} has just been deleted");
        }

        return next;
    }

    // Returns null if a log no longer has the offset.
    private async Task<long?> CompareFetchAsync(
        RecordComparison records,
        (ComparedLog Source, ComparedLog Copy) logs,
        long from,
        long end,
        int bytes
    )
    {
        if (
            await AskAsync(isSource: false, (client, token) => logs.Copy.FetchAsync(client, from, bytes, token)) is not var (copy, copyTo)
            || await AskAsync(isSource: true, (client, token) => logs.Source.FetchAsync(client, from, bytes, token))
                is not var (source, sourceTo)
        )
            return null;
        long next = Math.Min(Math.Min(copyTo, sourceTo), from < end ? Math.Min(end, logs.Source.End) : long.MaxValue);
        try
        {
            MemoryBudget memory = host.Node.Memory;
            await memory.DecompressAsync(
                host.Scheduler.RunBlocking,
                () => next = records.Compare(source, copy, from, next, isCopied: from < end),
                bytesMax: memory.DecompressedBytesMax
            );
            return next;
        }
        catch (Exception e) when (e is RecordFormatException or DecompressionLimitException)
        {
            throw MirrorException.Invalid($"broker {host.NodeId} cannot decode the records from offset {from}: {e.Message}");
        }
        finally
        {
            source.Dispose();
            copy.Dispose();
        }
    }

    private Task<ComparedLog> DescribeAsync(bool isSource) =>
        AskAsync(isSource, (client, token) => ComparedLog.DescribeAsync(client, new TopicPartition(part.Topic, part.Partition), token));

    private async Task<T> AskAsync<T>(bool isSource, Func<KafkaClient, CancellationToken, Task<T>> ask)
    {
        try
        {
            return await (isSource ? coordinator.UpkeepOf(mirror).Comparisons.UseAsync(ask) : ask(host.Here, coordinator.Stopping));
        }
        catch (Exception failure) when (failure is RecordFormatException or (KafkaException and not MirrorException))
        {
            throw MirrorException.Invalid($"{(isSource ? "the source" : "the copy")} cannot be read: {failure.Message}");
        }
    }
}
