using Moldau.Client;
using Moldau.Runtime;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>
/// Holds fetched records back until their schemas are copied. A schema is registered before a record uses it, so a reading of the
/// registry that began after the fetch is enough. Between its sweeps, a registry with a URL is only asked for single ids, so the records
/// that are newer than the last sweep are searched for theirs. Thread-safe.
/// </summary>
internal sealed class SchemaGate(MirrorHost host, string mirror, bool isByUrl)
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(25),
        Patience = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private long copiedAtMs,
        sweptAtMs,
        gaveUpAtMs;

    /// <summary>Takes the coordinator's answer to a request that was sent at a time.</summary>
    public void Note(NodeAnswer answer, long sentMs)
    {
        FollowerAges ages = answer.Ages is null ? new(0, 0) { SweptMs = 0 } : answer.Ages.GetValueOrDefault(mirror);
        lock (gate)
        {
            copiedAtMs = Math.Max(Math.Min(copiedAtMs, sentMs), sentMs - ages.SchemasMs ?? 0);
            sweptAtMs = sentMs - ages.SweptMs ?? 0;
        }
    }

    /// <summary>Waits until the schemas of a response are copied. After <see cref="Limits.SchemaWait"/>, marks its records instead.</summary>
    public async Task PassAsync(List<(PartitionCopy Copy, FetchedPartition Fetched)> answers, CancellationToken cancellation)
    {
        (long fetchedMs, long sweptMs) = (host.NowMs, Interlocked.Read(ref sweptAtMs));
        List<int> fresh = Where(static each => each.Copy.NeedsSchemas(each.Fetched)),
            unswept = isByUrl ? Where(each => each.Copy.IsUnswept(each.Fetched, sweptMs)) : [],
            waiting = [.. fresh.Union(unswept)];
        if (waiting.Count == 0)
            return;
        ReadOnlyMemory<byte>[] searched = [.. unswept.Select(i => (ReadOnlyMemory<byte>)answers[i].Fetched.Records)];
        int[] ids = searched.Length == 0 ? [] : await host.Scheduler.ComputeOn("schema ids", () => SchemaIds.In(searched, Limits.UsedIds));
        if (await WaitAsync(fresh.Count > 0 ? fetchedMs : 0, ids, Delayed, cancellation))
            fresh.ForEach(i => answers[i].Copy.HasSchemasFor(answers[i].Fetched));
        else
            waiting.ForEach(i => answers[i] = (answers[i].Copy, answers[i].Fetched with { LacksSchemas = true }));

        List<int> Where(Predicate<(PartitionCopy Copy, FetchedPartition Fetched)> holds) =>
            [.. Enumerable.Range(0, answers.Count).Where(i => holds(answers[i]))];

        void Delayed() => waiting.ForEach(i => answers[i].Copy.Delayed("its records wait for the schema registry"));
    }

    // Waits for a reading that began after a time, and after the coordinator has got the ids if it does not know them all. Returns false
    // when the time is up, and from then on at once, until the registry has been read again.
    private async Task<bool> WaitAsync(long afterMs, int[] ids, Action delayed, CancellationToken cancellation)
    {
        (long beganMs, long began) = (host.NowMs, host.Time.GetTimestamp());
        for (int asked = 0; ; asked++)
        {
            TimeSpan waited = host.Time.GetElapsedTime(began);
            lock (gate)
            {
                bool isCopied = ids.Length == 0 && copiedAtMs > afterMs;
                if (!isCopied && waited >= Limits.SchemaWait)
                    gaveUpAtMs = Math.Max(Math.Max(beganMs, afterMs), copiedAtMs);
                if (gaveUpAtMs > 0 && gaveUpAtMs >= copiedAtMs)
                    return false;
                if (isCopied)
                    return true;
            }

            if (waited >= Patience)
                delayed();
            if (asked > 0)
                await host.Scheduler.Delay(waited < Patience ? Pace : Limits.Backoff, cancellation);
            if (await AskAsync(ids, cancellation) is { } answer)
                (afterMs, ids) = (answer.HasUnknownIds == true ? host.NowMs : afterMs, []);
        }
    }

    private async Task<NodeAnswer?> AskAsync(int[] ids, CancellationToken cancellation)
    {
        long sentMs = host.NowMs;
        try
        {
            var request = new NodeRequest([]) { SchemasOf = mirror, SchemaIds = ids.Length > 0 ? ids : null };
            NodeAnswer answer = await request.SendAsync(host, host.StatePartition?.Leader ?? -1, cancellation);
            Note(answer, sentMs);
            return answer;
        }
        catch (KafkaException)
        {
            // The coordinator is changing. The time limit covers that too.
            await host.Scheduler.Delay(Limits.Backoff, cancellation);
            return null;
        }
    }
}
