namespace Moldau.Runtime;

/// <summary>
/// Holds an instance for each socket thread, and one that all other threads share. The instances must be thread-safe all the same, since
/// a loop that replaces a blocked one gets the same instance. A lock that one thread takes stays in the cache of its processor.
/// </summary>
/// <param name="shared">The instance of the threads that run no loop.</param>
/// <param name="create">Creates the instance of a loop, when that first asks for it.</param>
internal sealed class PerLoop<T>(T shared, Func<T> create)
    where T : class
{
    private readonly T?[] ofLoops = new T?[Environment.ProcessorCount];

    public T Shared => shared;

    /// <summary>Gets the instance of the calling thread.</summary>
    public T Current =>
        PollLoop.Current is { } loop ? LazyInitializer.EnsureInitialized(ref ofLoops[loop.Number % ofLoops.Length], create) : shared;

    /// <summary>Gets the instances that exist.</summary>
    public IEnumerable<T> All => ofLoops.OfType<T>().Append(shared);
}
