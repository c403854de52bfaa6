using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;

namespace Moldau.Runtime.Tests;

/// <summary>File regions that are not in the page cache are read on another thread before a socket thread sends them.</summary>
public sealed partial class ColdRegionTests : IDisposable
{
    private const int FileBytes = 4_000_000,
        NoReadAhead = 1,
        DropPages = 4;

    // Asking for a missing page makes Linux read it. A fast disk sometimes delivers it within that call, so that it seems to be cached.
    private const int AttemptsMax = 50;

    private readonly string path = Path.GetTempFileName();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => File.Delete(path);

    [Theory]
    [InlineData(1_000)]
    [InlineData(3_000_000)]
    public async Task Another_thread_reads_regions_from_the_disk_and_none_does_for_cached_ones(int regionBytes)
    {
        using DroppableFile file = Create();
        int reads = 0;
        var transport = new SocketTransport
        {
            RunBlocking = work =>
            {
                reads++;
                return Task.Run(work, Token);
            },
        };
        using IListener listener = transport.Listen("127.0.0.1", 0);
        ValueTask<IConnection?> accept = listener.AcceptAsync(Token);
        await using IConnection client = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        await using IConnection server = (await accept)!;
        WireSegment[] segments = [new(new byte[10]), new(new FileRegion(file, 100_000, regionBytes)), new(new byte[10]), new(new byte[10])];
        byte[] expected = [.. new byte[10], .. file.Content.AsSpan(100_000, regionBytes), .. new byte[20]];
        for (int attempt = 0; attempt < AttemptsMax && reads == 0; attempt++)
        {
            file.Drop();
            Assert.Equal(expected, await SendAsync());
        }
        Assert.InRange(reads, 1, 4);
        int before = reads;
        Assert.Equal(expected, await SendAsync());
        Assert.Equal(before, reads);

        async Task<byte[]> SendAsync()
        {
            Task send = server.SendAsync(segments, Token).AsTask();
            byte[] received = new byte[expected.Length];
            for (int count = 0; count < received.Length; )
                count += await client.ReceiveAsync(received.AsMemory(count), Token);
            await send;
            return received;
        }
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(3_000_000)]
    public async Task Without_sendfile_a_cold_region_is_first_read_by_another_thread(int regionBytes)
    {
        var file = new HandlelessFile(FileBytes);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Token);
        var buffers = new BufferPool();
        var disk = new DiskReads(static _ => throw new InvalidOperationException("the file has threads of its own"), buffers);
        await using var server = new SocketConnection(await listener.AcceptSocketAsync(Token), buffers, disk);

        Task send = server.SendAsync([new(new byte[10]), new(new FileRegion(file, 100_000, regionBytes))], Token).AsTask();
        byte[] received = new byte[10 + regionBytes];
        await Task.WhenAll(send, client.GetStream().ReadExactlyAsync(received, Token).AsTask());

        Assert.Equal(file.Content.AsSpan(100_000, regionBytes), received.AsSpan(10));
        Assert.Equal(0, file.BlockingReads);
    }

    [Fact]
    public void A_region_is_cold_if_pages_between_its_ends_are_missing()
    {
        using DroppableFile file = Create();
        Assert.SkipWhen(
            Environment.OSVersion.Version < new Version(6, 5) || !File.ReadLines("/proc/self/status").Contains("Seccomp:\t0"),
            "not on this machine: Linux 6.5 without a seccomp filter"
        );
        _ = Advise(file.Handle, 0, 0, NoReadAhead);
        file.Read(0, new byte[1]);
        file.Read(FileBytes - 1, new byte[1]);
        Assert.False(PageCache.Holds(file.Handle, 0, FileBytes));

        file.Read(0, new byte[FileBytes]);
        Assert.True(PageCache.Holds(file.Handle, 1, FileBytes - 1));
    }

    private DroppableFile Create()
    {
        byte[] content = new byte[FileBytes];
        new Random(8).NextBytes(content);
        File.WriteAllBytes(path, content);
        var file = new DroppableFile(path, content);
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            file.Drop();
            if (!PageCache.Holds(file.Handle, 0, FileBytes))
                return file;
        }
        file.Dispose();
        Assert.Skip("needs Linux and a temporary folder on a disk");
        return file;
    }

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long position, long count, int advice);

    // As the files of Windows, which are never known to be cached.
    private sealed class HandlelessFile(int bytes) : IRegionFile
    {
        private bool mayBlock;
        private long cachedEnd;

        public byte[] Content { get; } = [.. Enumerable.Range(0, bytes).Select(static i => (byte)(i % 251))];

        public int BlockingReads { get; private set; }

        public SafeFileHandle? Handle => null;

        public int ReadCached(long position, Span<byte> target) => -1;

        public int Read(long position, Span<byte> target)
        {
            if (mayBlock)
                cachedEnd = position + target.Length;
            else if (position + target.Length > cachedEnd)
                BlockingReads++;
            Content.AsSpan((int)position, target.Length).CopyTo(target);
            return target.Length;
        }

        public Task? RunRead(Action read) =>
            Task.Run(() =>
            {
                mayBlock = true;
                read();
                mayBlock = false;
            });

        public void Release() { }
    }

    private sealed class DroppableFile(string path, byte[] content) : IRegionFile, IDisposable
    {
        public byte[] Content => content;

        public SafeFileHandle Handle { get; } = File.OpenHandle(path, access: FileAccess.ReadWrite);

        // The page cache drops only pages that have been written to the disk.
        public void Drop()
        {
            RandomAccess.FlushToDisk(Handle);
            if (OperatingSystem.IsLinux())
                _ = Advise(Handle, 0, 0, DropPages);
        }

        public int Read(long position, Span<byte> target) => RandomAccess.Read(Handle, target, position);

        public void Release() { }

        public void Dispose() => Handle.Dispose();
    }
}
