using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Fixtures.Certificates;
using Moldau.Protocol;
using Moldau.Runtime.Tls;

namespace Moldau.Runtime.Tests.Tls;

public sealed class TlsConnectionTests : IDisposable
{
    private readonly SocketTransport transport = new();
    private readonly BufferPool buffers = new();
    private readonly TestAuthority authority = new();
    private readonly IListener listener;

    public TlsConnectionTests() => listener = transport.Listen("127.0.0.1", 0);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => listener.Dispose();

    [Fact]
    public async Task Pieces_in_memory_and_regions_of_files_arrive_in_order()
    {
        (TlsConnection client, TlsConnection server) = await ConnectAsync();
        using var file = new BytesFile(RandomNumberGenerator.GetBytes(700_000));
        byte[] small = [1, 2, 3],
            large = RandomNumberGenerator.GetBytes(300_000);
        byte[] expected = [.. small, .. file.Bytes, .. small, .. large, .. file.Bytes[10..5_010]];
        for (int round = 0; round < 3; round++)
        {
            Task<byte[]> received = ReceiveAsync(client, expected.Length);
            await server.SendAsync(
                [
                    new WireSegment(small),
                    new WireSegment(new FileRegion(file, 0, file.Bytes.Length)),
                    new WireSegment(small),
                    new WireSegment(large),
                    new WireSegment(new FileRegion(file, 10, 5_000)),
                ],
                Token
            );
            Assert.Equal(expected, await received);
        }

        Assert.True(server.SentBytes > 3 * expected.Length);
        await client.DisposeAsync();
        await server.DisposeAsync();
    }

    [Fact]
    public async Task Decrypted_bytes_make_a_connection_readable_while_the_socket_is_silent()
    {
        (TlsConnection client, TlsConnection server) = await ConnectAsync();
        await client.SendAsync([new WireSegment(new byte[100])], Token);
        for (int left = 100; left > 0; left -= 10)
        {
            await server.WaitReadableAsync(Token);
            Assert.Equal(10, await server.ReceiveAsync(new byte[10], Token));
        }

        ValueTask wait = server.WaitReadableAsync(Token);
        Assert.False(wait.IsCompleted);
        await client.DisposeAsync();
        await wait;
        Assert.Equal(0, await server.ReceiveAsync(new byte[10], Token));
        await server.DisposeAsync();
    }

    [Fact]
    public async Task A_closed_connection_is_detected_after_its_TLS_close_notification()
    {
        (TlsConnection client, TlsConnection server) = await ConnectAsync();
        Assert.False(server.HasPeerClosed);
        await client.DisposeAsync();
        // The system reports the end within microseconds; there is no event to wait for without reading.
        Assert.True(SpinWait.SpinUntil(() => server.HasPeerClosed, TimeSpan.FromMinutes(1)));
        await server.DisposeAsync();
    }

    [Fact]
    public async Task Nothing_is_sent_after_the_end_was_announced()
    {
        (TlsConnection client, TlsConnection server) = await ConnectAsync();
        await server.DisposeAsync();
        await Assert.ThrowsAsync<IOException>(() => server.SendAsync([new WireSegment(new byte[10])], Token).AsTask());
        Assert.Equal(0, await client.ReceiveAsync(new byte[10], Token));
        await client.DisposeAsync();
    }

    [Fact]
    public async Task A_client_without_TLS_is_recognized_by_its_first_byte_and_gets_an_alert()
    {
        IConnection client = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        var server = new TlsConnection((await listener.AcceptAsync(Token))!, buffers);
        Task handshake = server.AcceptAsync(ServerOptions(), Token);
        await client.SendAsync([new WireSegment(new byte[] { 0, 0, 0, 40, 0, 18 })], Token);
        Assert.Equal(TlsFailure.NotTls, (await Assert.ThrowsAsync<TlsHandshakeException>(() => handshake)).Failure);
        Assert.Equal([21, 3, 3], (await ReceiveAsync(client, 7))[..3]);
        await server.DisposeAsync();
        await client.DisposeAsync();
    }

    [Fact]
    public async Task A_server_without_TLS_is_recognized()
    {
        ValueTask<IConnection> connecting = transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        IConnection server = (await listener.AcceptAsync(Token))!;
        var client = new TlsConnection(await connecting, buffers);
        Task handshake = client.ConnectAsync(ClientOptions(), Token);
        await server.SendAsync([new WireSegment(new byte[] { 0, 0, 0, 4, 0, 0, 0, 0 })], Token);
        Assert.Equal(TlsFailure.NotTls, (await Assert.ThrowsAsync<TlsHandshakeException>(() => handshake)).Failure);
        client.Abort();
        await server.DisposeAsync();
    }

    [Fact]
    public async Task A_handshake_that_is_aborted_here_is_not_reported_as_a_refusal()
    {
        ValueTask<IConnection> connecting = transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        var server = new TlsConnection((await listener.AcceptAsync(Token))!, buffers);
        var client = new TlsConnection(await connecting, buffers);
        SslServerAuthenticationOptions options = ServerOptions();
        options.ClientCertificateRequired = true;
        options.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
        {
            server.Abort();
            return certificate is not null;
        };
        Task connected = client.ConnectAsync(ClientOptions(), Token);
        TlsHandshakeException failure = await Assert.ThrowsAsync<TlsHandshakeException>(() => server.AcceptAsync(options, Token));
        Assert.Equal(TlsFailure.ConnectionLost, failure.Failure);
        await connected.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        client.Abort();
    }

    [Fact]
    public async Task A_TLS_alert_contains_the_reason_of_the_refusal()
    {
        ValueTask<IConnection> connecting = transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        var server = new TlsConnection((await listener.AcceptAsync(Token))!, buffers);
        var client = new TlsConnection(await connecting, buffers);
        Task accepting = server.AcceptAsync(ServerOptions(), Token);
        SslClientAuthenticationOptions options = ClientOptions();
        options.RemoteCertificateValidationCallback = (_, _, _, _) =>
        {
            client.Refuse(48);
            return false;
        };
        await Assert.ThrowsAsync<TlsHandshakeException>(() => client.ConnectAsync(options, Token));
        await client.DisposeAsync();
        // With TLS 1.3 the server has finished by then, and reads the alert instead of a request.
        Exception? refusal = await Xunit.Record.ExceptionAsync(async () =>
        {
            await accepting;
            await server.ReceiveAsync(new byte[1], Token);
        });
        Assert.Equal("unknown ca", TlsHandshakeException.AlertOf(refusal!));
        await server.DisposeAsync();
    }

    [Fact]
    public async Task An_idle_connection_holds_no_buffer_and_pending_calls_fail_when_it_is_aborted()
    {
        (TlsConnection client, TlsConnection server) = await ConnectAsync();
        await client.SendAsync([new WireSegment(new byte[40_000])], Token);
        await ReceiveAsync(server, 40_000);
        // The send that fails below finds its buffer in the pool. This may be a socket thread, which would keep the buffer for itself.
        await Task.Run(() => buffers.Rent(1).Dispose(), Token);
        ValueTask wait = server.WaitReadableAsync(Token);
        long idle = buffers.IdleBytes;
        server.Abort();
        await Assert.ThrowsAnyAsync<IOException>(async () => await wait);
        await Assert.ThrowsAnyAsync<IOException>(async () => await server.SendAsync([new WireSegment(new byte[1])], Token));
        await Assert.ThrowsAnyAsync<IOException>(async () => await server.ReceiveAsync(new byte[1], Token));
        Assert.Equal(idle, buffers.IdleBytes);
        Assert.True(idle > 0);
        client.Abort();
    }

    private async Task<(TlsConnection Client, TlsConnection Server)> ConnectAsync()
    {
        ValueTask<IConnection> connecting = transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        var server = new TlsConnection((await listener.AcceptAsync(Token))!, buffers);
        var client = new TlsConnection(await connecting, buffers);
        Task accepting = server.AcceptAsync(ServerOptions(), Token);
        await client.ConnectAsync(ClientOptions(), Token);
        await accepting;
        return (client, server);
    }

    private SslServerAuthenticationOptions ServerOptions() =>
        new()
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(authority.Issue("CN=server", ["localhost"]), null, offline: true),
        };

    private static SslClientAuthenticationOptions ClientOptions() =>
        new()
        {
            TargetHost = "localhost",
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate?.Subject == "CN=server",
        };

    private static async Task<byte[]> ReceiveAsync(IConnection connection, int length)
    {
        byte[] bytes = new byte[length];
        for (int done = 0, count; done < length; done += count)
        {
            await connection.WaitReadableAsync(Token);
            count = await connection.ReceiveAsync(bytes.AsMemory(done), Token);
            Assert.True(count > 0);
        }

        return bytes;
    }

    private sealed class BytesFile(byte[] bytes) : IRegionFile, IDisposable
    {
        public byte[] Bytes => bytes;

        public Microsoft.Win32.SafeHandles.SafeFileHandle? Handle => null;

        public int Read(long position, Span<byte> target)
        {
            int count = (int)Math.Min(target.Length, bytes.Length - position);
            bytes.AsSpan((int)position, count).CopyTo(target);
            return count;
        }

        public void Release() { }

        public void Dispose() { }
    }
}
