using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>
/// An event loop on its own thread: waits for many connections (epoll) and serves those that are ready one after the other, on its own
/// stack, and then the code that was posted to it. There is one per processor, for the life of the process. Code that runs on it must not
/// block.
/// </summary>
internal sealed partial class PollLoop
{
    private const int CloseOnExec = 0x80000,
        Add = 1,
        Interrupted = 4;
    private const uint OnChange = 1u << 31;
    private const long AlarmId = 0;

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
    private readonly LoopQueue posted = new();
    private long lastId;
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
        Subscribe(posted.Alarm, SocketEvents.Readable, AlarmId);
        Context = new LoopContext(this);
        receives = new CallBatch(ring, SocketOperation.Receive);
        sends = new CallBatch(ring, SocketOperation.Send);
        new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
    }

    /// <summary>Gets the loop of the calling thread; null if it runs none.</summary>
    public static PollLoop? Current => current;

    /// <summary>Gets the place of the loop among those of its pool, from 0.</summary>
    public int Number { get; init; }

    /// <summary>Gets what ends the waits that begin on this loop.</summary>
    public LoopContext Context { get; }

    /// <summary>Gets whether the loop takes code that has waited on another one.</summary>
    public bool HasRoomForOthers => posted.Count < TransportLimits.PostedForOthers && !isAbandoned;

    /// <summary>Gets whether small receives and sends may go through io_uring.</summary>
    public bool UsesIoUring { get; }

    /// <summary>Implements <see cref="IConnection.TurnTime"/>. Includes everything else that runs on the stack of this thread.</summary>
    public static TimeSpan TurnTime => current is { } loop ? Stopwatch.GetElapsedTime(loop.turnSince) : TimeSpan.Zero;

    /// <summary>Implements <see cref="IConnection.WaitTime"/>.</summary>
    public static TimeSpan WaitTime => current is { } loop ? Stopwatch.GetElapsedTime(loop.dataSince) : TimeSpan.Zero;

    /// <summary>Gets the number of connections that wait for the thread, as far as it knows them. Any thread.</summary>
    public int Waiting => Volatile.Read(ref eventsLeft) + receives.Left + posted.Count;

    /// <summary>
    /// Sets <paramref name="turn"/> after the calling thread has served its other connections. Returns false if the thread runs no loop.
    /// </summary>
    public static bool TryYield(Readiness turn)
    {
        if (current is not { } loop)
            return false;
        loop.Post(new PostedWork(static turn => ((Readiness)turn!).Set(), turn, loop.dataSince));
        return true;
    }

    /// <summary>Implements <see cref="IConnection.TryPutOff"/>.</summary>
    public static bool TryPutOff(IPutOff work)
    {
        if (current is not { servesMany: true } loop)
            return false;
        lock (loop.putOff)
        {
            if (loop.putOff.Count == 0)
                loop.putOffSince = Stopwatch.GetTimestamp();
            loop.putOff.Enqueue(work);
        }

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
        try
        {
            Subscribe(socket, SocketEvents.Readable | SocketEvents.Writable | SocketEvents.PeerClosed, id);
            return id;
        }
        catch (IOException)
        {
            Forget(id);
            throw;
        }
    }

    /// <summary>Runs code on the loop, or on the thread pool if the loop has been abandoned. Any thread.</summary>
    public void Post(PostedWork work)
    {
        if (!posted.TryAdd(work))
            work.RunOnPool();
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
    /// answered, are only known to the thread, so that the connections cannot continue on another one. The thread pool takes
    /// what else waits for the thread, which may belong to the connections of other loops.
    /// </summary>
    public void Abandon()
    {
        isAbandoned = true;
        foreach (PolledConnection connection in watched.Values)
            connection.Abort();
        posted.Close();
        while (TakePutOff() is { } work)
            Post(new PostedWork(static work => ((IPutOff)work!).Run(), work));
    }

    /// <summary>Starts the clock for <see cref="TurnTime"/> when the thread turns to another connection.</summary>
    public void BeginTurn()
    {
        turnSince = Stopwatch.GetTimestamp();
        dataSince = arrivedAt;
    }

    private void Subscribe(SafeHandle source, SocketEvents kinds, long id)
    {
        Span<byte> wanted = stackalloc byte[EventBytes];
        wanted.Clear();
        MemoryMarshal.Write(wanted, (uint)kinds | OnChange);
        MemoryMarshal.Write(wanted[(EventBytes - sizeof(long))..], id);
        if (Control(handle, Add, source, ref MemoryMarshal.GetReference(wanted)) != 0)
            throw new IOException($"epoll_ctl failed: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    private void Run()
    {
        current = this;
        TimeSlice.Shorten();
        roundSince = Stopwatch.GetTimestamp();
        while (!isAbandoned)
        {
            int ready = WaitForEvents();
            int earlier = posted.Count;
            servesMany = ready + earlier > 1;
            ServeConnections(ready);
            RunPosted(earlier);
            RunPutOff();

            // Gives clients that were woken on this processor time to send their next requests, so that those are served together.
            // Otherwise the first request takes the processor from the other clients.
            if (ready > 1)
                Thread.Yield();
        }

        current = null;
        RunPutOff();
    }

    // Returns the number of connections that are ready, whose events are the first ones.
    private int WaitForEvents()
    {
        long waitSince = Stopwatch.GetTimestamp();
        isWaiting = true;
        int ready = Wait(handle, ref events[0], TransportLimits.EventsPerWait, posted.BeginSleep() ? -1 : 0);
        posted.EndSleep();
        isWaiting = false;
        Invariant.That(ready >= 0 || Marshal.GetLastPInvokeError() == Interrupted);
        BeginRound(waitSince);
        for (int i = 0; i < ready; i++)
        {
            if (IdOf(i) == AlarmId)
                EventAt(--ready).CopyTo(EventAt(i));
        }

        return Math.Max(0, ready);
    }

    private Span<byte> EventAt(int index) => events.AsSpan(index * EventBytes, EventBytes);

    private long IdOf(int index) => MemoryMarshal.Read<long>(EventAt(index)[(EventBytes - sizeof(long))..]);

    private void ServeConnections(int ready)
    {
        if (ready > 1)
            receives.Open();
        for (int i = 0; i < ready; i++)
        {
            eventsLeft = ready - i - 1;
            if (watched.TryGetValue(IdOf(i), out PolledConnection? connection))
                connection.OnEvents((SocketEvents)MemoryMarshal.Read<uint>(EventAt(i)));
        }

        receives.Run();
    }

    // What this round has posted runs in it only while the round is short, so that code which posts itself does not starve connections.
    private void RunPosted(int earlier)
    {
        while (
            posted.Count > 0
            && (earlier-- > 0 || Stopwatch.GetElapsedTime(roundSince) <= TransportLimits.LongestTurn)
            && posted.TryTake(out PostedWork work)
        )
        {
            servesMany |= posted.Count > 0;
            BeginTurn();
            if (work.DataSince != 0)
                dataSince = work.DataSince;
            work.Callback(work.State);
            RunDue();
        }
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
            while (TakePutOff() is { } work)
                work.Run();
            sends.Run();
        }
    }

    private IPutOff? TakePutOff()
    {
        lock (putOff)
            return putOff.TryDequeue(out IPutOff? work) ? work : null;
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
