namespace Moldau.Runtime;

/// <summary>
/// The <see cref="PollLoop"/> threads that serve accepted connections. They are created when the first listener opens: at the first
/// connection the process may have no file descriptors left.
/// Loops that could not be created are tried again at the next call. Thread-safe.
/// </summary>
/// <param name="count">Number of loops.</param>
/// <param name="create">Creates the loop with the given number; the second argument is <see cref="UsesIoUring"/>.</param>
internal sealed class PollLoopPool(int count, Func<int, bool, PollLoop> create)
{
    private readonly Lock gate = new();
    private readonly List<PollLoop> created = [];
    private volatile PollLoop[]? all;
    private int turn,
        replaced;

    /// <summary>Gets the loops of the process, one for each processor. They run until the process ends.</summary>
    public static PollLoopPool Shared { get; } = Threads(Environment.ProcessorCount);

    /// <summary>Gets or sets whether new loops may use io_uring. Has no effect on loops that exist.</summary>
    public bool UsesIoUring { get; set; } = true;

    /// <summary>Gets the number of connections that wait for their threads.</summary>
    public int Waiting => all?.Sum(static loop => loop.Waiting) ?? 0;

    /// <summary>Returns loops that use io_uring if <see cref="UsesIoUring"/> is set and the system allows it.</summary>
    public static PollLoopPool Threads(int count) =>
        new(count, static (number, usesIoUring) =>
            new PollLoop($"moldau-sockets-{number}", usesIoUring ? CallRing.TryCreate() : null) { Number = number }
        );

    /// <summary>Returns the loop for the next connection, round robin.</summary>
    /// <exception cref="IOException">The system cannot create a loop at present.</exception>
    public PollLoop Next()
    {
        PollLoop[] loops = all ?? Create();
        return loops[(int)((uint)Interlocked.Increment(ref turn) % (uint)loops.Length)];
    }

    /// <summary>
    /// Replaces the loops whose threads have been serving the same connection since the previous call, and for longer than a time.
    /// </summary>
    public void ReplaceBlocked(TimeSpan longest)
    {
        lock (gate)
        {
            for (int i = 0; i < created.Count && replaced < TransportLimits.ReplacedLoopsMax; i++)
            {
                PollLoop blocked = created[i];
                if (!blocked.IsStillIn(longest))
                    continue;
                try
                {
                    created[i] = create(i, UsesIoUring);
                }
                catch (IOException)
                {
                    // The system lacks resources. The next call tries again.
                    return;
                }

                replaced++;
                all = all is null ? null : [.. created];
                blocked.Abandon();
            }
        }
    }

    /// <summary>Creates the loops that do not exist yet.</summary>
    /// <exception cref="IOException">The system cannot create a loop at present.</exception>
    public PollLoop[] Create()
    {
        lock (gate)
        {
            while (created.Count < count)
                created.Add(create(created.Count, UsesIoUring));
            return all ??= [.. created];
        }
    }
}
