using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Moldau.Http;
using Moldau.Runtime;
using Moldau.Runtime.Tls;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Web.Serving;

/// <summary>
/// Represents an accepted connection to Kestrel. Nothing is read before Kestrel asks for it, and an idle connection has no buffer.
/// </summary>
internal sealed class KestrelConnection : ConnectionContext, IDuplexPipe
{
    private const int BufferBytes = 16 * 1024;

    private readonly WatchedConnection accepted;
    private readonly ListenerTls? tls;
    private readonly IConnection connection;
    private readonly TransportStream stream;

    /// <summary>Initializes a connection.</summary>
    /// <param name="accepted">The connection of the listener.</param>
    /// <param name="tls">The certificates; null: it is not encrypted.</param>
    /// <param name="buffers">The pool for encrypted bytes.</param>
    public KestrelConnection(WatchedConnection accepted, ListenerTls? tls, BufferPool buffers)
    {
        (this.accepted, this.tls) = (accepted, tls);
        connection = tls is null ? accepted : new TlsConnection(accepted, buffers);
        stream = new TransportStream(connection);
        Input = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: BufferBytes, leaveOpen: true, useZeroByteReads: true));
        Output = PipeWriter.Create(stream, new StreamPipeWriterOptions(minimumBufferSize: BufferBytes, leaveOpen: true));
        Transport = this;
        ConnectionId = $"{accepted.Remote}";
        Features.Set(this);
    }

    /// <inheritdoc/>
    public override string ConnectionId { get; set; }

    /// <inheritdoc/>
    public override IFeatureCollection Features { get; } = new FeatureCollection();

    /// <inheritdoc/>
    public override IDictionary<object, object?> Items { get; set; } = new ConnectionItems();

    /// <inheritdoc/>
    public override IDuplexPipe Transport { get; set; }

    /// <inheritdoc/>
    public PipeReader Input { get; }

    /// <inheritdoc/>
    public PipeWriter Output { get; }

    /// <summary>Gets the address of the client.</summary>
    public IPAddress Address => (accepted.Remote as IPEndPoint)?.Address ?? IPAddress.None;

    /// <inheritdoc cref="TransportStream.IsLost"/>
    public bool IsLost => stream.IsLost;

    /// <inheritdoc cref="WatchedConnection.SetInUse"/>
    public void SetInUse(bool value) => accepted.SetInUse(value);

    /// <summary>Runs the handshake of TLS, if the connection is encrypted. Returns whether requests can follow.</summary>
    public async Task<bool> TryHandshakeAsync()
    {
        try
        {
            if (connection is TlsConnection encrypted)
                await encrypted.AcceptAsync(tls!.ForClient(static _ => { }), CancellationToken.None);
            return true;
        }
        catch (IOException)
        {
            // The client has gone, or got an alert.
            return false;
        }
    }

    /// <inheritdoc/>
    public override void Abort(ConnectionAbortedException abortReason) => stream.Abort();

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await connection.DisposeAsync();
        await Input.CompleteAsync();
        // With an exception, the writer returns its buffers without sending them.
        await Output.CompleteAsync(new ConnectionAbortedException());
        await base.DisposeAsync();
    }
}
