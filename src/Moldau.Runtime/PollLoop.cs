using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Protocol.Transport;

/// <summary>
/// An event loop on its own thread: waits for many connections (epoll) and serves those that are ready one after the other, on its own
/// stack. There is one per processor, for the life of the process. Code that runs on it must not block.
/// </summary>
internal sealed partial class PollLoop
{
    private const int CloseOnExec = 0x80000,
        Add = 1,
        Interrupted = 4;
    private const uint OnChange = 1u << 31;

    // A wait that takes longer has waited for events. The others have found them.
    private static readonly long LongestLook = Stopwatch.Frequency / 20_000;

    // struct epoll_event: four bytes of flags and eight bytes of user data, packed on x86-64 and padded to 16 bytes elsewhere.
    private static readonly int EventBytes = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;

    [ThreadStatic]
    private static PollLoop? current;

    private readonly byte[] events = new byte[TransportLimits.EventsPerWait * EventBytes];
    private readonly ConcurrentDictionary<long, PolledConnection> watched = [];
    private readonly Queue<IPutOff> putOff = new(TransportLimits.PutOffAtOnce);
    private readonly byte[] staged = GC.AllocateUninitializedArray<byte>(
        TransportLimits.EventsPerWait * TransportLimits.BatchedSendBytes,
        pinned: true
    );
    private readonly CallBatch receives,
        sends;
    private readonly SafeFileHandle handle;
    private long lastId;
    private readonly Queue<(Readiness Turn, long DataSince)> yielded = new();
    private long putOffSince,
        turnSince,
        roundSince,
        arrivedAt,
        dataSince;
    private long suspectedTurn;
    private bool servesMany;
    private volatile bool isWaiting,
        isAbandoned;
    private int eventsLeft;

    /// <param name="name">Name of the thread.</param>
    /// <param name="ring">Submits small receives and sends of several connections together. Null: each connection uses ordinary
    /// calls.</param>
    public PollLoop(string name, CallRing? ring)
    {
        UsesIoUring = ring is not null;
        handle = new SafeFileHandle(Create(CloseOnExec), ownsHandle: true);
        if (handle.IsInvalid)
            throw new IOException($"epoll_create1 failed: {Marshal.GetLastPInvokeErrorMessage()}");
        receives = new CallBatch(ring, SocketOperation.Receive);
        sends = new CallBatch(ring, SocketOperation.Send);
        new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
    }

    /// <summary>Gets whether small receives and sends may go through io_uring.</summary>
    public bool UsesIoUring { get; }

    /// <summary>Implements <see cref="IConnection.TurnTime"/>. Includes everything else that runs on the stack of this thread.</summary>
    public static TimeSpan TurnTime => current is { } loop ? Stopwatch.GetElapsedTime(loop.turnSince) : TimeSpan.Zero;

    /// <summary>Implements <see cref="IConnection.WaitTime"/>.</summary>
    public static TimeSpan WaitTime => current is { } loop ? Stopwatch.GetElapsedTime(loop.dataSince) : TimeSpan.Zero;

    /// <summary>Gets the number of connections that wait for the thread, as far as it knows them. Any thread.</summary>
    public int Waiting => Volatile.Read(ref eventsLeft) + receives.Left + yielded.Count;

    /// <summary>
    /// Sets <paramref name="turn"/> after the calling thread has served its other connections. Returns false if the thread runs no loop.
    /// </summary>
    public static bool TryYield(Readiness turn)
    {
        if (current is not { } loop)
            return false;
        loop.yielded.Enqueue((turn, loop.dataSince));
        return true;
    }

    /// <summary>Implements <see cref="IConnection.TryPutOff"/>.</summary>
    public static bool TryPutOff(IPutOff work)
    {
        if (current is not { servesMany: true } loop)
            return false;
        if (loop.putOff.Count == 0)
            loop.putOffSince = Stopwatch.GetTimestamp();
        loop.putOff.Enqueue(work);
        return true;
    }

    /// <summary>
    /// Runs deferred work of the calling thread that is due. Called before a wait: a connection that always has data would otherwise delay
    /// the responses of the others.
    /// </summary>
    public static void RunDue()
    {
        if (current is { } loop && loop.IsDue())
            loop.RunPutOff();
    }

    /// <summary>
    /// Adds a receive to those of the other connections that are ready. Returns false if the calling thread serves no other connection, and
    /// for a large buffer, which would be evicted from the processor's cache before the connection gets its turn.
    /// </summary>
    public static bool TryBatch(BatchedCall receive, PooledBuffer target)
    {
        if (current is not { } loop || target.Capacity > TransportLimits.BatchedReceiveBytes || loop.receives.TryAdd(receive) < 0)
            return false;
        receive.Prepare(target.Span);
        return true;
    }

    /// <summary>Adds a send to other deferred ones. Returns false if there are none, and for data too large to benefit.</summary>
    public static bool TryBatch(BatchedCall send, ReadOnlySpan<byte> bytes)
    {
        if (current is not { } loop || bytes.Length > TransportLimits.BatchedSendBytes)
            return false;
        int index = loop.sends.TryAdd(send);
        if (index < 0)
            return false;
        Span<byte> copy = loop.staged.AsSpan(index * TransportLimits.BatchedSendBytes, bytes.Length);
        bytes.CopyTo(copy);
        send.Prepare(copy);
        return true;
    }

    /// <summary>Subscribes a connection to the events of its socket (edge-triggered). Returns an id for <see cref="Forget"/>.</summary>
    public long Watch(PolledConnection connection, SafeHandle socket)
    {
        long id = Interlocked.Increment(ref lastId);
        watched[id] = connection;
        Span<byte> wanted = stackalloc byte[EventBytes];
        wanted.Clear();
        MemoryMarshal.Write(wanted, (uint)(SocketEvents.Readable | SocketEvents.Writable | SocketEvents.PeerClosed) | OnChange);
        MemoryMarshal.Write(wanted[(EventBytes - sizeof(long))..], id);
        if (Control(handle, Add, socket, ref MemoryMarshal.GetReference(wanted)) == 0)
            return id;
        watched.TryRemove(id, out _);
        throw new IOException($"epoll_ctl failed: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Removes a closed connection. Events that are still on their way are ignored.</summary>
    public void Forget(long id) => watched.TryRemove(id, out _);

    /// <summary>
    /// Returns whether the thread has been serving the same connection since the previous call, and for longer than a time.
    /// </summary>
    public bool IsStillIn(TimeSpan longest)
    {
        long since = isWaiting ? 0 : Volatile.Read(ref turnSince);
        bool isSame = since != 0 && since == suspectedTurn;
        suspectedTurn = since;
        return isSame && Stopwatch.GetElapsedTime(since) >= longest;
    }

    /// <summary>
    /// Closes all connections, because the thread is blocked. It ends when it is free again. Requests that have been received, and are not
    /// answered, are only known to the thread, so that the connections cannot continue on another one.
    /// </summary>
    public void Abandon()
    {
        isAbandoned = true;
        foreach (PolledConnection connection in watched.Values)
            connection.Abort();
    }

    /// <summary>Starts the clock for <see cref="TurnTime"/> when the thread turns to another connection.</summary>
    public void BeginTurn()
    {
        turnSince = Stopwatch.GetTimestamp();
        dataSince = arrivedAt;
    }

    private void Run()
    {
        current = this;
        TimeSlice.Shorten();
        roundSince = Stopwatch.GetTimestamp();
        while (!isAbandoned)
        {
            long waitSince = Stopwatch.GetTimestamp();
            isWaiting = true;
            int ready = Wait(handle, ref events[0], TransportLimits.EventsPerWait, yielded.Count > 0 ? 0 : -1);
            isWaiting = false;
            Invariant.That(ready >= 0 || Marshal.GetLastPInvokeError() == Interrupted);
            BeginRound(waitSince);
            int next = yielded.Count;
            servesMany = ready + next > 1;
            if (servesMany)
                receives.Open();
            for (int i = 0; i < ready; i++)
            {
                eventsLeft = ready - i - 1;
                Span<byte> occurred = events.AsSpan(i * EventBytes, EventBytes);
                if (
                    watched.TryGetValue(MemoryMarshal.Read<long>(occurred[(EventBytes - sizeof(long))..]), out PolledConnection? connection)
                )
                    connection.OnEvents((SocketEvents)MemoryMarshal.Read<uint>(occurred));
            }

            receives.Run();
            for (; next > 0; next--)
            {
                (Readiness turn, long since) = yielded.Dequeue();
                BeginTurn();
                dataSince = since;
                turn.Set();
            }

            RunPutOff();

            // Gives clients that were woken on this processor time to send their next requests, so that those are served together.
            // Otherwise the first request takes the processor from the other clients.
            if (servesMany)
                Thread.Yield();
        }

        EndAbandoned();
    }

    // What still waits for the thread finds its connection closed, and ends. It must not wait for the thread again.
    private void EndAbandoned()
    {
        current = null;
        while (yielded.TryDequeue(out (Readiness Turn, long DataSince) waiting))
            waiting.Turn.Set();
        RunPutOff();
    }

    // What a wait finds at once has arrived while the thread served others: on average in the middle of that time.
    private void BeginRound(long waitSince)
    {
        long now = Stopwatch.GetTimestamp();
        arrivedAt = now - waitSince > LongestLook ? now : roundSince + ((now - roundSince) / 2);
        roundSince = now;
    }

    private bool IsDue() =>
        putOff.Count >= TransportLimits.PutOffAtOnce
        || (putOff.Count > 0 && Stopwatch.GetElapsedTime(putOffSince) > TransportLimits.PutOffLongest);

    private void RunPutOff()
    {
        // Work that runs here may defer more.
        while (putOff.Count > 0)
        {
            if (putOff.Count > 1)
                sends.Open();
            while (putOff.TryDequeue(out IPutOff? work))
                work.Run();
            sends.Run();
        }
    }

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle epoll, int operation, SafeHandle socket, ref byte wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(SafeFileHandle epoll, ref byte events, int count, int milliseconds);
}

/// <summary>Events of epoll.</summary>
[Flags]
internal enum SocketEvents : uint
{
    Readable = 1,
    Writable = 4,
    Failed = 8,
    Closed = 16,
    PeerClosed = 0x2000,
    Ends = Failed | Closed | PeerClosed,
}
