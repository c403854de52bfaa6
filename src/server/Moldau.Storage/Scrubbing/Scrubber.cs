namespace Moldau.Storage.Scrubbing;

/// <summary>
/// Reads all segments of a node from time to time, to find damage while intact copies still exist. Damaged records are added to
/// <see cref="PartitionLog.Damage"/>. Each log directory has a loop of its own. Thread-safe.
/// </summary>
public sealed class Scrubber
{
    private readonly Lazy<ScrubLoop[]> loops;
    private volatile ScrubOptions options;

    internal Scrubber(LogStore store)
    {
        options = store.Options.Scrub;
        loops = new(() => [.. store.AllDirectories.Select(directory => new ScrubLoop(store, directory))]);
    }

    /// <summary>Gets or sets interval and rate. A change applies at once.</summary>
    public ScrubOptions Options
    {
        get => options;
        set
        {
            if (Interlocked.Exchange(ref options, value) != value)
                Array.ForEach(loops.Value, static loop => loop.Wake());
        }
    }

    /// <summary>Gets the progress of each directory, in the order of <see cref="LogStore.AllDirectories"/>.</summary>
    public IReadOnlyList<ScrubProgress> Progress => Array.ConvertAll(loops.Value, static loop => loop.Progress);

    /// <summary>
    /// Starts a pass over every directory that is online, also if scrubbing is turned off. It replaces a pass in progress, so that it finds
    /// all damage that exists now. <see cref="Progress"/> shows it as soon as the method returns.
    /// </summary>
    /// <param name="bytesPerSecond">The rate of this pass for each directory; null for the configured one, 0 or less for no limit.</param>
    public void StartPass(long? bytesPerSecond = null) =>
        Array.ForEach(loops.Value, loop => loop.Request(bytesPerSecond <= 0 ? long.MaxValue : bytesPerSecond));

    internal void Start() => Array.ForEach(loops.Value, static loop => loop.Start());

    internal Task StopAsync() => Task.WhenAll(loops.Value.Select(static loop => loop.StopAsync()));
}
