using System.Net;
using Moldau.Http;

namespace Moldau.Web;

/// <summary>
/// Tells requests of users from those that a page of another server has caused: its name can lead here, and its forms can be sent here.
/// </summary>
internal static class ForeignRequests
{
    /// <summary>
    /// The name that stands for every host name without a dot, such as that of a service in a container network. The public DNS has no such
    /// names, so no page from the internet has one.
    /// </summary>
    public const string AnyLabel = "*";

    /// <summary>Returns why a request is not served where there are no logins; null if it is.</summary>
    /// <param name="request">The request.</param>
    /// <param name="url">The address that is served.</param>
    /// <param name="address">The names of the server, and the remedy for a request to another name.</param>
    public static string? Refusal(HttpRequest request, string url, WebAddress address) =>
        !IsOwn(request.Host, address.Names) && !(address.Names.Contains(AnyLabel) && request.Host?.Contains('.') == false)
            ? $"This is {url}, and not '{request.Host}'. Without authentication, {address.HostRule}"
        : IsFromOtherPage(request, page => IsOwn(page, address.Names) || page.Equals(request.Host, StringComparison.OrdinalIgnoreCase))
            ? $"Pages of other servers may not send requests to {url}."
        : null;

    /// <summary>Returns whether a page of another server has sent a form, or a script of it a request.</summary>
    public static bool IsFromOtherPage(HttpRequest request) =>
        IsFromOtherPage(request, page => page.Equals(request.Host, StringComparison.OrdinalIgnoreCase));

    private static bool IsFromOtherPage(HttpRequest request, Func<string, bool> isOwn)
    {
        // Browsers compare the addresses themselves where the connection is secure, and know them also behind a proxy.
        string? site = request.Header("sec-fetch-site");
        if (site is "same-origin" or "none")
            return false;
        // A link on another page is no harm.
        if (site is not null && request.Method == "POST")
            return true;
        return request.Header("origin") is { } origin && !(Uri.TryCreate(origin, UriKind.Absolute, out Uri? page) && isOwn(page.Authority));
    }

    private static bool IsOwn(string? host, IReadOnlyList<string> names)
    {
        if (host is null)
            return false;
        int colon = host.LastIndexOf(':');
        string name = colon > host.LastIndexOf(']') ? host[..colon] : host;
        return name.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || names.Contains(name.Trim('[', ']'), StringComparer.OrdinalIgnoreCase)
            || (IPAddress.TryParse(name.Trim('[', ']'), out IPAddress? address) && IPAddress.IsLoopback(address));
    }
}
