using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Protocol;

namespace Moldau.Runtime.Tls;

/// <summary>
/// A connection that is encrypted with TLS over another connection. It can be used after <see cref="AcceptAsync"/> or
/// <see cref="ConnectAsync"/>; until the first byte of a client arrives it holds neither buffers nor cryptographic state.
/// </summary>
/// <param name="inner">The connection that carries the encrypted bytes. It is closed with this one.</param>
/// <param name="buffers">The pool for encrypted bytes, and for file regions.</param>
/// <param name="runBlocking">Runs blocking work, such as <see cref="IScheduler.RunColdRead"/>: file regions that are not in the page cache
/// are read there. Null: the calling thread reads them.</param>
public sealed class TlsConnection(IConnection inner, BufferPool buffers, Func<Action, Task>? runBlocking = null) : IConnection
{
    private readonly ConnectionStream stream = new(inner, buffers);
    private SslStream? encrypted;
    private TlsSend? send;

    // 1 while bytes are sent, and for good once the end is announced: both use the buffers of the stream.
    private int isSending;
    private int isClosed;
    private byte? refusal;

    /// <inheritdoc/>
    public EndPoint Remote => inner.Remote;

    /// <inheritdoc/>
    public EndPoint Local => inner.Local;

    /// <inheritdoc/>
    public long SentBytes => inner.SentBytes;

    /// <inheritdoc/>
    public TimeSpan TurnTime => inner.TurnTime;

    bool IConnection.IsOnLoop => inner.IsOnLoop;

    /// <inheritdoc/>
    public TimeSpan WaitTime => inner.WaitTime;

    /// <inheritdoc/>
    public bool HasPeerClosed =>
        stream.HeldBytes is var held and <= TransportLimits.TlsCloseBytes && inner.HasPeerEnded(TransportLimits.TlsCloseBytes - held);

    /// <summary>Gets the certificate of the peer; null if it has sent none.</summary>
    public X509Certificate2? PeerCertificate => encrypted?.RemoteCertificate as X509Certificate2;

    /// <summary>Runs the handshake of a server, off the socket threads.</summary>
    /// <exception cref="TlsHandshakeException">The handshake has failed.</exception>
    /// <exception cref="IOException">The connection was lost before it began.</exception>
    public async Task AcceptAsync(SslServerAuthenticationOptions options, CancellationToken cancellation)
    {
        await Detached.RunAsync(inner.WaitReadableAsync(cancellation));
        await HandshakeAsync(tls => tls.AuthenticateAsServerAsync(options, cancellation));
    }

    /// <summary>Runs the handshake of a client, off the socket threads.</summary>
    /// <exception cref="TlsHandshakeException">The handshake has failed.</exception>
    public Task ConnectAsync(SslClientAuthenticationOptions options, CancellationToken cancellation) =>
        HandshakeAsync(tls => tls.AuthenticateAsClientAsync(options, cancellation));

    /// <summary>
    /// Sets the alert that the peer gets if the handshake fails; called when its certificate is refused. On Linux, SslStream's own alert
    /// names no reason. The last messages of the handshake are held back, so that this alert takes their place. Moldau's client, TLS 1.2
    /// clients and all servers can read it. Other TLS 1.3 clients expect an encrypted one, and report a failed handshake.
    /// </summary>
    public void Refuse(byte alert) => refusal = alert;

    /// <summary>Completes when a refused peer has closed the connection. Closing it here at once could discard the alert.</summary>
    public async Task WaitUntilPeerClosesAsync()
    {
        using PooledBuffer ignored = buffers.Rent(TransportLimits.SmallestBufferBytes);
        while (await inner.ReceiveAsync(ignored.Memory, CancellationToken.None) > 0) { }
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    public async ValueTask WaitReadableAsync(CancellationToken cancellation)
    {
        // Decrypted bytes may be left while the socket is silent. Only SslStream knows.
        await ReceiveAsync(Memory<byte>.Empty, cancellation);
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(LoopTaskBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        try
        {
            return await encrypted!.ReadAsync(target, cancellation);
        }
        catch (Exception e) when (IsClosedOrBroken(e))
        {
            throw Broken(e);
        }
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    public async ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        if (segments.Count == 0)
            return;
        if (Interlocked.Exchange(ref isSending, 1) != 0)
            throw new IOException("the connection is closed");
        try
        {
            await send!.SendAsync(segments, cancellation);
        }
        catch (Exception e) when (IsClosedOrBroken(e))
        {
            throw Broken(e);
        }
        finally
        {
            Volatile.Write(ref isSending, 0);
        }
    }

    /// <inheritdoc/>
    public bool TryPutOff(IPutOff work) => inner.TryPutOff(work);

    /// <inheritdoc/>
    public ValueTask YieldAsync() => inner.YieldAsync();

    /// <inheritdoc/>
    public void Abort()
    {
        Volatile.Write(ref isClosed, 1);
        inner.Abort();
        encrypted?.Dispose();
    }

    /// <inheritdoc/>
    public void Discard()
    {
        Volatile.Write(ref isClosed, 1);
        inner.Discard();
        encrypted?.Dispose();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // Tells the peer that nothing was cut off. Not awaited: a peer that does not read must not keep the connection open.
        if (Interlocked.Exchange(ref isClosed, 1) == 0 && !stream.IsHandshaking && Interlocked.Exchange(ref isSending, 1) == 0)
            _ = SendEndAsync();
        await inner.DisposeAsync();
        if (encrypted is not null)
            await encrypted.DisposeAsync();
    }

    private async Task HandshakeAsync(Func<SslStream, Task> authenticate)
    {
        encrypted = new SslStream(stream);
        stream.Collect(TransportLimits.TlsRecordBytes);
        try
        {
            await authenticate(encrypted);
            await stream.SendCollectedAsync(CancellationToken.None);
        }
        catch (Exception e) when (e is not (OperationCanceledException or InvariantViolationException))
        {
            // The peer is a stranger. Whatever its certificate causes, in checks of this program too, ends only this connection.
            if (e is TlsHandshakeException { Failure: TlsFailure.NotTls })
                refusal = PlainAlert.UnexpectedMessage;
            await SendAlertAsync();
            if (e is TlsHandshakeException)
                throw;
            bool isLost = e is IOException or InvalidOperationException || Volatile.Read(ref isClosed) != 0;
            throw new TlsHandshakeException(isLost ? TlsFailure.ConnectionLost : TlsFailure.Refused, (e.InnerException ?? e).Message, e);
        }
        finally
        {
            stream.EndCollection();
        }

        stream.IsHandshaking = false;
        send = new TlsSend(encrypted, stream, buffers, runBlocking is null ? null : new DiskReads(runBlocking, buffers));
    }

    private async Task SendAlertAsync()
    {
        try
        {
            if (stream.HasSentAlert)
                return;
            if (refusal is { } alert)
                await inner.SendAsync([new WireSegment(PlainAlert.Write(alert))], CancellationToken.None);
            else
                await stream.SendCollectedAsync(CancellationToken.None);
        }
        catch (IOException)
        {
            // The peer has left.
        }
    }

    private async Task SendEndAsync()
    {
        try
        {
            await encrypted!.ShutdownAsync();
        }
        catch (Exception e) when (e is IOException || IsClosedOrBroken(e))
        {
            // The peer has already closed the connection.
        }
    }

    // SslStream reports a connection that was closed here as disposed or as not authenticated.
    private static bool IsClosedOrBroken(Exception e) =>
        e is ObjectDisposedException or InvalidOperationException or AuthenticationException;

    private static IOException Broken(Exception cause) => new($"connection lost: {cause.Message}", cause);
}
