namespace Moldau.Storage.Logs;

/// <summary>Represents the state of a log with one of its locks held until this is disposed.</summary>
/// <param name="state">The state.</param>
/// <param name="gate">The lock, which the caller has taken.</param>
internal readonly ref struct HeldLog(LogState state, Lock gate)
{
    public LogState State => state;

    public void Dispose() => gate.Exit();
}
