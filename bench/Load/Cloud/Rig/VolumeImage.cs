using System.Runtime.InteropServices;

namespace Moldau.Load.Cloud.Rig;

/// <summary>
/// Serves the blocks of a volume from memory, as a FUSE file system that is one file. Reads and writes are answered when a
/// <see cref="VolumeQueue"/> says so. The messages are those of <c>linux/fuse.h</c>, version 7.31.
/// </summary>
internal sealed unsafe class VolumeImage : IDisposable
{
    /// <summary>The largest operation, as on Amazon EBS.</summary>
    public const int OperationBytesMax = 256 * 1024;

    private const int PageBytes = 4096,
        NotImplemented = 38;

    private readonly Queue<(Request Request, double Completion)> running = new();
    private readonly byte[] received = new byte[OperationBytesMax + PageBytes];
    private readonly int channel;
    private readonly long length;
    private readonly byte* blocks;
    private readonly VolumeQueue queue;
    private readonly Thread thread;
    private volatile bool isDisposed;

    /// <summary>Begins to serve a channel that <see cref="MountAt"/> has returned, and owns it.</summary>
    public VolumeImage(int channel, long length, VolumeQueue queue)
    {
        (this.channel, this.length, this.queue) = (channel, length, queue);
        blocks = Linux.MapSparse(length);
        thread = Linux.StartDevice("volume", Serve);
    }

    private enum Opcode
    {
        Forget = 2,
        GetAttributes = 3,
        SetAttributes = 4,
        Open = 14,
        Read = 15,
        Write = 16,
        Init = 26,
        Interrupt = 36,
        BatchForget = 42,
    }

    /// <summary>Mounts an image over a file, and returns the channel on which the kernel asks for it.</summary>
    public static int MountAt(string file)
    {
        int channel = Linux.OpenDevice("/dev/fuse");
        Linux.Check(
            Linux.Mount("image", file, "fuse", 0, $"fd={channel},rootmode=100600,user_id=0,group_id=0,allow_other"),
            $"mount {file}"
        );
        return channel;
    }

    public void Dispose()
    {
        isDisposed = true;
        thread.Join();
        Linux.Close(channel);
        Linux.Unmap(blocks, length);
    }

    private void Serve()
    {
        Span<Linux.Readable> descriptors = [new(channel)];
        while (!isDisposed)
            if (Linux.Wait(descriptors, CompleteDue()) && Linux.Read(channel, received, received.Length) > 0)
                Handle(MemoryMarshal.Read<Request>(received));
    }

    /// <returns>When the next operation completes.</returns>
    private double CompleteDue()
    {
        while (running.TryPeek(out var next))
        {
            if (next.Completion > Linux.Now)
                return next.Completion;
            Request request = running.Dequeue().Request;
            if (request.Opcode == Opcode.Write)
                Reply<int>(request, [request.Size, 0]);
            else
                Reply<byte>(request, BlocksOf(request));
        }

        return double.PositiveInfinity;
    }

    private void Handle(Request request)
    {
        switch (request.Opcode)
        {
            case Opcode.Read or Opcode.Write:
                if (request.Opcode == Opcode.Write)
                    received.AsSpan(sizeof(Request), request.Size).CopyTo(BlocksOf(request));
                running.Enqueue((request, queue.Admit(Linux.Now, request.Size, request.Opcode == Opcode.Write)));
                break;
            case Opcode.Init:
                Reply(request, [new InitReply()]);
                break;
            case Opcode.GetAttributes or Opcode.SetAttributes:
                Reply(request, [new AttributesReply(length)]);
                break;
            case Opcode.Open:
                const long NoHandle = 0,
                    NoPageCache = 1;
                Reply(request, [NoHandle, NoPageCache]);
                break;
            case Opcode.Forget or Opcode.BatchForget or Opcode.Interrupt:
                break;
            default:
                Reply<byte>(request, [], NotImplemented);
                break;
        }
    }

    private Span<byte> BlocksOf(Request request) => new(blocks + request.Offset, (int)Math.Clamp(length - request.Offset, 0, request.Size));

    private void Reply<T>(Request request, ReadOnlySpan<T> body, int error = 0)
        where T : unmanaged
    {
        int bytes = body.Length * sizeof(T);
        var header = new ReplyHeader(sizeof(ReplyHeader) + bytes, -error, request.Id);
        // Fails only if the kernel has given up the request.
        fixed (T* start = body)
            _ = Linux.WriteParts(channel, [(nint)(&header), sizeof(ReplyHeader), (nint)start, bytes], 2);
    }

    /// <summary><c>fuse_in_header</c>, followed by <c>fuse_read_in</c> or <c>fuse_write_in</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 80)]
    private readonly record struct Request(
        [field: FieldOffset(4)] Opcode Opcode,
        [field: FieldOffset(8)] long Id,
        [field: FieldOffset(48)] long Offset,
        [field: FieldOffset(56)] int Size
    );

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct ReplyHeader(int Length, int Error, long Id);

    [StructLayout(LayoutKind.Sequential, Size = 64)]
    private readonly struct InitReply()
    {
        private const int BigWrites = 1 << 5,
            AsynchronousDirectIo = 1 << 15,
            HasPagesMax = 1 << 22;

        public readonly int Major = 7,
            Minor = 31,
            ReadAhead,
            Flags = BigWrites | AsynchronousDirectIo | HasPagesMax;
        public readonly short RunningMax = 1024,
            CongestedFrom = 1024;
        public readonly int WriteBytesMax = OperationBytesMax,
            TimeGranularity = 1,
            PagesMax = OperationBytesMax / PageBytes;
    }

    /// <summary><c>fuse_attr_out</c> of a regular file with the mode 0600.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 104)]
    private readonly record struct AttributesReply(
        [field: FieldOffset(24)] long Size,
        [field: FieldOffset(0)] long ValidSeconds = int.MaxValue,
        [field: FieldOffset(16)] long Inode = 1,
        [field: FieldOffset(76)] int Mode = 0x8180,
        [field: FieldOffset(80)] int Links = 1
    );
}
