using System.Globalization;
using System.Net;
using Moldau.Runtime;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Web;

/// <summary>Represents where a site is reached.</summary>
/// <param name="Listener">The listener, which the server disposes.</param>
internal sealed record WebAddress(IListener Listener)
{
    /// <summary>Gets the certificates for TLS; null: connections are not encrypted.</summary>
    public ListenerTls? Tls { get; init; }

    /// <summary>Gets how visitors log in; null: they do not, and only requests for this machine are served.</summary>
    public WebLogins? Logins { get; init; }

    /// <summary>Gets further host names of this server, for which requests are served without a login.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>Gets the end of the refusal of a request for another name, with the remedy.</summary>
    public string HostRule { get; init; } =
        "the header Host must name localhost or a loopback address. Let the proxy send such a Host, or turn authentication on.";

    /// <summary>Gets the memory budget: that of the node, if the server runs in one.</summary>
    public MemoryBudget Memory { get; init; } = new();

    /// <summary>Gets the URL without a path.</summary>
    public string Url => string.Create(CultureInfo.InvariantCulture, $"{(Tls is null ? "http" : "https")}://{Host}:{Listener.Local.Port}");

    /// <summary>Binds an address. Its connections leave the file descriptors that the process needs for files.</summary>
    /// <exception cref="IOException">The address is in use.</exception>
    public static IListener Listen(string host, int port) =>
        new SocketTransport { Descriptors = DescriptorBudget.OfProcess() }.Listen(host, port);

    private string Host =>
        Listener.Local.Address is var address && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)) ? Dns.GetHostName()
        : address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6 ? $"[{address}]"
        : $"{address}";
}
