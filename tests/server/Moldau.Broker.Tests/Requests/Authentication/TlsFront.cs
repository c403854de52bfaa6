using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>Gives an HTTP server on this machine a port with TLS.</summary>
internal sealed class TlsFront : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly Uri target;
    private readonly X509Certificate2 certificate;

    public TlsFront(string target, X509Certificate2 certificate)
    {
        this.target = new Uri(target);
        // A key that has no file cannot be used by SslStream everywhere.
        this.certificate = X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pfx), null);
        listener.Start();
        Url = $"https://127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}";
        _ = ServeAsync();
    }

    public string Url { get; }

    public void Dispose() => listener.Dispose();

    private async Task ServeAsync()
    {
        try
        {
            while (true)
                _ = PassAsync(await listener.AcceptTcpClientAsync());
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException or InvalidOperationException) { }
    }

    private async Task PassAsync(TcpClient accepted)
    {
        try
        {
            using (accepted)
            {
                await using var secured = new SslStream(accepted.GetStream());
                await secured.AuthenticateAsServerAsync(certificate);
                using var server = new TcpClient();
                await server.ConnectAsync(target.Host, target.Port);
                NetworkStream plain = server.GetStream();
                Task answers = plain.CopyToAsync(secured);
                byte[] buffer = new byte[16 * 1024];
                while (await secured.ReadAsync(buffer) is > 0 and var count)
                {
                    // The server looks at the port in the Host header.
                    await plain.WriteAsync(
                        Encoding.Latin1.GetBytes(
                            Encoding
                                .Latin1.GetString(buffer, 0, count)
                                .Replace(new Uri(Url).Authority, target.Authority, StringComparison.Ordinal)
                        )
                    );
                }

                server.Client.Shutdown(SocketShutdown.Send);
                await answers;
            }
        }
        catch (Exception refused) when (refused is IOException or SocketException or System.Security.Authentication.AuthenticationException)
        { }
    }
}
