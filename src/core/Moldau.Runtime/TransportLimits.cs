namespace Moldau.Runtime;

/// <summary>Limits of buffers and sockets.</summary>
public static class TransportLimits
{
    /// <summary>
    /// Smallest and largest pooled buffer in bytes. The size classes between them are powers of two. A larger buffer is allocated for its
    /// request and not pooled.
    /// </summary>
    public const int SmallestBufferBytes = 4 * 1024,
        LargestBufferBytes = 2 * 1024 * 1024;

    /// <summary>Maximum number of hosts whose silent address is remembered.</summary>
    public const int SilentHosts = 1000;

    /// <summary>
    /// How long an address of a host may be silent before the next one is tried too. RFC 8305 recommends 250 ms to 2 s.
    /// </summary>
    public static readonly TimeSpan SilentAddressTime = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// After how many idle seconds an outgoing connection is probed, the interval of further probes, and how many of them may stay without
    /// an answer. Azure's load balancer forgets idle connections after 4 minutes, AWS's after 350 s.
    /// </summary>
    public const int KeepAliveSeconds = 60,
        KeepAliveIntervalSeconds = 10,
        KeepAliveProbes = 3;

    /// <summary>
    /// Maximum number of idle bytes in one size class of a pool. Buffers returned beyond it are left to the garbage collector.
    /// </summary>
    public const int IdleBytesPerClass = 16 * 1024 * 1024;

    /// <summary>
    /// Minimum size of a file region for sendfile. Below it, reading and copying costs less than the extra system call (break-even measured
    /// near 16 KiB).
    /// </summary>
    public const int SendFileMinBytes = 16 * 1024;

    /// <summary>Size of the buffer into which small pieces of a send are copied side by side, so that they leave with one call.</summary>
    public const int StagingBytes = 64 * 1024;

    /// <summary>Maximum size of a piece in memory that is copied into the staging buffer. Larger pieces are sent in place.</summary>
    public const int StagedPieceMaxBytes = 8 * 1024;

    /// <summary>
    /// Bytes of a file region that are checked in the page cache, and read from the disk if they are missing, before they are sent.
    /// </summary>
    public const int LookAheadBytes = 1024 * 1024;

    /// <summary>
    /// Bytes sent by copy when sendfile has failed, or finds one of the runtime's sockets full. Sendfile is tried again after them.
    /// </summary>
    public const int SendFileRetryBytes = 4 * 1024;

    /// <summary>Maximum number of bytes copied at a time where there is no sendfile.</summary>
    public const int CopiedRegionBytes = 256 * 1024;

    /// <summary>Maximum number of buffers in one vectored send (the system allows 1024).</summary>
    public const int GatheredPieces = 256;

    /// <summary>Maximum number of connections that one epoll call reports.</summary>
    public const int EventsPerWait = 128;

    /// <summary>
    /// Maximum number of responses that a thread defers while it serves other connections, and the longest time that it defers them.
    /// </summary>
    public const int PutOffAtOnce = 32;

    /// <inheritdoc cref="PutOffAtOnce"/>
    public static readonly TimeSpan PutOffLongest = TimeSpan.FromMicroseconds(200);

    /// <summary>Number of continuations that wait for a socket thread from which those of other threads return there.</summary>
    internal const int PostedForOthers = 16;

    /// <summary>Idle objects of one kind that a loop keeps for the waits of requests. One takes up to 300 bytes.</summary>
    internal const int IdleWaits = 256;

    /// <summary>How long a socket thread serves one connection while others wait. A request of 1 MiB takes about half as long.</summary>
    public static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(1);

    /// <summary>Maximum size of a receive buffer, and of a response, that shares a system call with those of other connections.</summary>
    public const int BatchedReceiveBytes = 16 * 1024,
        BatchedSendBytes = 512;

    /// <summary>Time slice of the socket threads. The system's default is 1.4 to 3 ms.</summary>
    public const ulong SocketSliceNs = 500_000;

    /// <summary>
    /// Maximum number of descriptors reserved for idle log files, and for all other files. Each reserve is an eighth of the process's limit
    /// if that is less. An open file takes some 200 bytes of the heap, a small part of the state of its log.
    /// </summary>
    public const int CachedFilesMax = 16_384,
        OtherFilesMax = 2048;

    /// <summary>Maximum number of application bytes in a TLS record.</summary>
    public const int TlsRecordBytes = 16 * 1024;

    /// <summary>
    /// Size of the receive buffer of an encrypted connection with little traffic. It grows up to <see cref="CopiedRegionBytes"/>.
    /// </summary>
    public const int TlsSmallestReadBytes = 16 * 1024;

    /// <summary>
    /// Size of the message with which a peer ends an encrypted connection: 24 bytes in TLS 1.3, 31 in TLS 1.2. No request is that small
    /// when it is encrypted.
    /// </summary>
    public const int TlsCloseBytes = 31;

    /// <summary>Default length of the accept queue. The system limits it to net.core.somaxconn.</summary>
    public const int Backlog = 1024;

    /// <summary>Maximum number of threads for blocking work that names no device.</summary>
    public const int BlockingThreads = 8;

    /// <summary>Maximum number of connections of followers that are opened at a time. Each has a thread until its leader answers.</summary>
    internal const int ConnectingThreads = 256;

    /// <summary>Maximum number of threads for one device. Most users of a device have lower limits of their own.</summary>
    public const int DeviceThreads = 64;

    /// <summary>
    /// Maximum number of devices with threads of their own. Devices are log directories, of which a node has some dozens at most.
    /// </summary>
    public const int BlockingDevices = 4096;

    /// <summary>Maximum number of queued items of blocking work. Every caller awaits its work, so only a runaway loop gets close.</summary>
    public const int BlockingQueue = 65_536;

    /// <summary>The time after which a thread that still serves the same connection counts as blocked, if a disk hangs.</summary>
    public static readonly TimeSpan BlockedTurn = TimeSpan.FromSeconds(1);

    /// <summary>Threads that a process replaces because disks hang. A thread that is blocked cannot be ended.</summary>
    public const int ReplacedLoopsMax = 100;
}
