using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Moldau.Fixtures.Certificates;
using Moldau.Protocol;
using Moldau.Runtime.Tls;

namespace Moldau.Runtime.Tests.Tls;

public sealed class UnreadResponseTests
{
    private const int Clients = 8,
        ResponseBytes = 2 * 1024 * 1024;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Sends_to_clients_that_do_not_read_stay_within_the_share_and_arrive_whole()
    {
        var share = new MemoryShare("test", 1024 * 1024);
        var buffers = new BufferPool(share);
        var transport = new SocketTransport { AcceptedSendBufferBytes = 64 * 1024 };
        using IListener listener = transport.Listen("127.0.0.1", 0);
        var file = new RandomFile();
        List<(TlsConnection Client, TlsConnection Server, Task Sent)> pairs = [];
        for (int i = 0; i < Clients; i++)
        {
            (TlsConnection client, TlsConnection server) = await ConnectAsync(transport, listener, buffers);
            pairs.Add((client, server, server.SendAsync([new WireSegment(new FileRegion(file, 0, ResponseBytes))], Token).AsTask()));
        }

        Assert.InRange(share.Used, 1, share.Limit);
        Assert.NotEqual(0, share.Shortages);
        foreach ((TlsConnection client, TlsConnection server, Task sent) in pairs)
        {
            byte[] received = new byte[ResponseBytes];
            for (int done = 0, count; done < received.Length; done += count)
                Assert.NotEqual(0, count = await client.ReceiveAsync(received.AsMemory(done), Token));
            await sent;
            Assert.True(received.AsSpan().SequenceEqual(file.Bytes));
            client.Abort();
            server.Abort();
        }

        Assert.Equal(buffers.IdleBytes, share.Used);
    }

    private static async Task<(TlsConnection, TlsConnection)> ConnectAsync(
        SocketTransport transport,
        IListener listener,
        BufferPool buffers
    )
    {
        ValueTask<IConnection> connecting = transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        var server = new TlsConnection((await listener.AcceptAsync(Token))!, buffers);
        var client = new TlsConnection(await connecting, new BufferPool());
        X509Certificate2 certificate = new TestAuthority().Issue("CN=server", ["localhost"]);
        Task accepting = server.AcceptAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
            },
            Token
        );
        await client.ConnectAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
                RemoteCertificateValidationCallback = static (_, presented, _, _) => presented?.Subject == "CN=server",
            },
            Token
        );
        await accepting;
        return (client, server);
    }

    private sealed class RandomFile : IRegionFile
    {
        public RandomFile() => new Random(1).NextBytes(Bytes);

        public byte[] Bytes { get; } = new byte[ResponseBytes];

        public Microsoft.Win32.SafeHandles.SafeFileHandle? Handle => null;

        public int Read(long position, Span<byte> target)
        {
            Bytes.AsSpan((int)position, target.Length).CopyTo(target);
            return target.Length;
        }

        public void Release() { }
    }
}
