using System.Net;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Represents a body whose last byte is sent only under a valid lease. The cluster discards a request that is incomplete.</summary>
internal sealed class LeasedContent(ReadOnlyMemory<byte> body, Lease lease) : HttpContent
{
    public bool IsWithheld { get; private set; }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        await stream.WriteAsync(body[..^1], cancellationToken);
        await stream.FlushAsync(cancellationToken);
        IsWithheld = !lease.IsValid;
        if (IsWithheld)
            throw new IOException("the lease has ended");
        await stream.WriteAsync(body[^1..], cancellationToken);
        await stream.FlushAsync(cancellationToken);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = body.Length;
        return true;
    }
}
