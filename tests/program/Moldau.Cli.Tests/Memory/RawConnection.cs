using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Cli.Tests.Memory;

/// <summary>Sends single requests to a node on loopback. Unlike a client library, it can leave a response unread.</summary>
internal sealed class RawConnection(Stream stream, string clientId) : IDisposable
{
    public static async Task<RawConnection> OpenAsync(int port, string clientId, CancellationToken cancellation, bool isEncrypted = false)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            ReceiveBufferSize = 32 * 1024,
            NoDelay = true,
        };
        await socket.ConnectAsync(IPAddress.Loopback, port, cancellation);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        if (isEncrypted)
        {
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate?.Subject == LimitedCluster.Subject,
            };
            var encrypted = new SslStream(stream);
            await encrypted.AuthenticateAsClientAsync(options, cancellation);
            stream = encrypted;
        }

        var connection = new RawConnection(stream, clientId);
        await connection.AskAsync(new ApiVersionsRequest(), 0, cancellation);
        return connection;
    }

    /// <summary>Sends a request, or only its first bytes.</summary>
    public async Task SendAsync(IRequest request, short version, CancellationToken cancellation, int bytesMax = int.MaxValue)
    {
        using var writer = new WireWriter();
        MessageFrame.WriteRequest(writer, request, version, 0, clientId);
        await stream.WriteAsync(writer.ToArray().AsMemory(0, (int)Math.Min(writer.Length, bytesMax)), cancellation);
    }

    public async Task<TResponse> AskAsync<TResponse>(IRequest<TResponse> request, short version, CancellationToken cancellation)
        where TResponse : class, IResponse, new()
    {
        await SendAsync(request, version, cancellation);
        byte[] size = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(size, cancellation);
        byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(size)];
        await stream.ReadExactlyAsync(frame, cancellation);
        var reader = new WireReader(frame);
        MessageFrame.ReadResponseHeader(ref reader, request.Key, version);
        var response = new TResponse();
        response.Read(ref reader, version);
        return response;
    }

    public void Dispose() => stream.Dispose();
}
