using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>Sends all of the given bytes, and waits while the socket is full.</summary>
internal interface ISocketBytes
{
    ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation);

    /// <summary>Sends the buffers in order, in as few packets as possible. The content of the list is undefined afterwards.</summary>
    ValueTask SendAsync(List<ArraySegment<byte>> pieces, CancellationToken cancellation);

    /// <summary>Sends the start of a region with <see cref="SendFile"/>. Returns the number of bytes; 0 if they must be copied.</summary>
    ValueTask<int> SendFileAsync(FileRegion region, CancellationToken cancellation);

    /// <summary>Counts bytes that were sent without this interface.</summary>
    void CountSent(int bytes);
}

/// <summary>Sends with the runtime's asynchronous sockets.</summary>
internal sealed class SocketBytes(Socket socket, Action<int> countSent) : ISocketBytes, IDisposable
{
    private GatheringSend? gathering;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        while (bytes.Length > 0)
        {
            int sent = await socket.SendAsync(bytes, SocketFlags.None, cancellation);
            countSent(sent);
            bytes = bytes[sent..];
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendAsync(List<ArraySegment<byte>> pieces, CancellationToken cancellation)
    {
        while (pieces.Count > 0)
        {
            int sent = await (gathering ??= new GatheringSend()).SendAsync(socket, pieces);
            countSent(sent);
            DropSent(pieces, sent);
        }
    }

    // Only an ordinary send can wait for room in these sockets.
    public ValueTask<int> SendFileAsync(FileRegion region, CancellationToken cancellation) =>
        new(Math.Max(0, SendFile.TrySend(socket, region)));

    public void CountSent(int bytes) => countSent(bytes);

    public void Dispose() => gathering?.Dispose();

    private static void DropSent(List<ArraySegment<byte>> pieces, int sent)
    {
        int whole = 0;
        while (whole < pieces.Count && sent >= pieces[whole].Count)
            sent -= pieces[whole++].Count;
        pieces.RemoveRange(0, whole);
        if (sent > 0)
            pieces[0] = pieces[0][sent..];
    }
}
