using System.Net;

namespace Moldau.ObjectStores.Hdfs;

/// <summary>Represents the body of a request that stays open while its owner writes to it, and whose length is not known before.</summary>
internal sealed class OpenBody : HttpContent
{
    private readonly TaskCompletionSource<Stream> opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets the stream of the request, once its head has been sent.</summary>
    public Task<Stream> Opened => opened.Task;

    /// <summary>Ends the body, so that the server answers.</summary>
    public void End() => ended.TrySetResult();

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    // HttpClient repeats a request whose connection was closed. That one would lack the bytes that have been written.
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken) =>
        opened.TrySetResult(stream) ? ended.Task.WaitAsync(cancellationToken) : throw new IOException("the connection was closed");

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
