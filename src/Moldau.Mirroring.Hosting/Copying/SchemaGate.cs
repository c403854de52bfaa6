using Moldau.Client;

namespace Moldau.Mirroring.Hosting.Copying;

/// <summary>
/// Holds fetched records back until their schemas are copied. A schema is registered before a record uses it, so a reading of the
/// registry that began after the fetch is enough, and no record has to be decoded. Thread-safe.
/// </summary>
internal sealed class SchemaGate(MirrorHost host, string mirror)
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(25),
        Patience = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private long copiedAtMs,
        gaveUpAtMs;

    /// <summary>Takes the coordinator's answer to a request that was sent at a time.</summary>
    public void Note(NodeAnswer answer, long sentMs)
    {
        long? ageMs = answer.Ages is null ? 0 : answer.Ages.GetValueOrDefault(mirror).SchemasMs;
        lock (gate)
            copiedAtMs = Math.Max(Math.Min(copiedAtMs, sentMs), sentMs - ageMs ?? 0);
    }

    /// <summary>
    /// Waits until the schemas that the source has now are copied. Returns false after <see cref="Limits.SchemaWait"/>, and from then on
    /// at once, until the registry has been read again.
    /// </summary>
    /// <param name="delayed">Called while the wait is unusually long.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<bool> WaitAsync(Action delayed, CancellationToken cancellation)
    {
        (long fetchedMs, long began) = (host.NowMs, host.Time.GetTimestamp());
        for (bool isFirst = true; ; isFirst = false)
        {
            TimeSpan waited = host.Time.GetElapsedTime(began);
            lock (gate)
            {
                if (copiedAtMs > fetchedMs)
                    return true;
                if (waited >= Limits.SchemaWait)
                    gaveUpAtMs = fetchedMs;
                if (gaveUpAtMs > 0 && gaveUpAtMs >= copiedAtMs)
                    return false;
            }

            if (waited >= Patience)
                delayed();
            if (!isFirst)
                await host.Scheduler.Delay(waited < Patience ? Pace : Limits.Backoff, cancellation);
            await AskAsync(cancellation);
        }
    }

    private async Task AskAsync(CancellationToken cancellation)
    {
        long sentMs = host.NowMs;
        try
        {
            var request = new NodeRequest([]) { SchemasOf = mirror };
            Note(await request.SendAsync(host, host.StatePartition?.Leader ?? -1, cancellation), sentMs);
        }
        catch (KafkaException)
        {
            // The coordinator is changing. The time limit covers that too.
            await host.Scheduler.Delay(Limits.Backoff, cancellation);
        }
    }
}
