namespace Moldau.Raft;

/// <summary>Collects the next deadline during one pass over all handlers.</summary>
internal sealed class Schedule
{
    /// <summary>Gets the next deadline; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextMs { get; private set; } = long.MaxValue;

    public void NoLaterThan(long ms) => NextMs = Math.Min(NextMs, ms);

    public void Clear() => NextMs = long.MaxValue;
}
