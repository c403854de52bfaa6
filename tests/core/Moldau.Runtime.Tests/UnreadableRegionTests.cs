using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;

namespace Moldau.Runtime.Tests;

/// <summary>The owner of a file learns that a region of it cannot be sent, so that it can take the disk offline.</summary>
public sealed class UnreadableRegionTests : IDisposable
{
    private const int FileBytes = 1_000_000;

    private readonly string path = Path.GetTempFileName();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => File.Delete(path);

    [Fact]
    public async Task A_file_that_sendfile_cannot_read_is_reported_whatever_the_error_number()
    {
        await File.WriteAllBytesAsync(path, new byte[FileBytes], Token);
        // Sendfile fails with EBADF for a file that is not open for reading.
        using SafeFileHandle handle = File.OpenHandle(path, access: FileAccess.Write);
        var file = new UnreadableFile(handle);
        var transport = new SocketTransport();
        using IListener listener = transport.Listen("127.0.0.1", 0);
        ValueTask<IConnection?> accept = listener.AcceptAsync(Token);
        await using IConnection client = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        await using IConnection server = (await accept)!;
        WireSegment[] segments = [new(new FileRegion(file, 0, FileBytes))];
        await Assert.ThrowsAnyAsync<IOException>(() => server.SendAsync(segments, Token).AsTask());
        Assert.Equal(1, file.Failures);
    }

    private sealed class UnreadableFile(SafeFileHandle handle) : IRegionFile
    {
        public int Failures { get; private set; }

        public SafeFileHandle Handle => handle;

        public int Read(long position, Span<byte> target) => throw new IOException("Structure needs cleaning");

        public void ReadFailed(IOException failure) => Failures++;

        public void Release() { }
    }
}
