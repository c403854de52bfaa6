namespace Moldau.Testing;

/// <summary>
/// The exception that is thrown when a test fails in a simulation. Its message names the seed, which repeats the run. The inner exception is that
/// of the test.
/// </summary>
public sealed class SeedFailedException : Exception
{
    internal SeedFailedException(int seed, string reason, Exception? inner = null)
        : base($"seed {seed}, {reason}", inner) => (Seed, Reason) = (seed, reason);

    /// <summary>Gets the seed.</summary>
    public int Seed { get; }

    internal string Reason { get; }
}
