namespace Moldau.Storage.Files;

/// <summary>
/// Tracks the calls to a file system that are in progress. A call reads no clock and takes no lock: its duration counts from when
/// <see cref="OldestSinceMs"/> first saw it. Thread-safe.
/// </summary>
internal sealed class FileCalls
{
    private static readonly Lock Gate = new();
    private static readonly List<Caller> Callers = [];

    [ThreadStatic]
    private static Caller? own;

    /// <summary>Begins a call of this thread, which ends when the result is disposed.</summary>
    public Caller Enter(string path)
    {
        Caller caller = own ??= Register();
        caller.Begin(this, path);
        return caller;
    }

    /// <summary>Returns since when the oldest call for some paths has been in progress; null if there is none.</summary>
    public long? OldestSinceMs(Func<string, bool> concerns, long nowMs)
    {
        lock (Gate)
            return Callers.Min(caller => caller.SinceMs(this, concerns, nowMs));
    }

    private static Caller Register()
    {
        var caller = new Caller();
        lock (Gate)
        {
            Callers.RemoveAll(static each => !each.IsAlive);
            Callers.Add(caller);
        }

        return caller;
    }

    /// <summary>Represents a thread, and the call that it is in.</summary>
    internal sealed class Caller : IDisposable
    {
        private readonly Thread thread = Thread.CurrentThread;
        private volatile FileCalls? owner;
        private volatile string path = "";
        private volatile int number;

        // Guarded by the lock of the list.
        private (int Number, long SinceMs) seen;

        public bool IsAlive => thread.IsAlive;

        public void Begin(FileCalls calls, string of)
        {
            number++;
            path = of;
            owner = calls;
        }

        public void Dispose() => owner = null;

        public long? SinceMs(FileCalls calls, Func<string, bool> concerns, long nowMs)
        {
            int current = number;
            if (owner != calls || !concerns(path))
                return null;
            if (seen.Number != current)
                seen = (current, nowMs);
            return seen.SinceMs;
        }
    }
}
