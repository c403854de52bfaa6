using System.Net.Security;
using System.Security.Authentication;

namespace Moldau.Security.Tls;

/// <summary>Parses the names of TLS versions and cipher suites.</summary>
public static class TlsVersions
{
#pragma warning disable SYSLIB0039, CA5397 // Old versions are used only where somebody has configured them, for old clients.
    private static readonly (string Name, SslProtocols Value)[] Known =
    [
        ("TLSv1", SslProtocols.Tls),
        ("TLSv1.1", SslProtocols.Tls11),
        ("TLSv1.2", SslProtocols.Tls12),
        ("TLSv1.3", SslProtocols.Tls13),
    ];
#pragma warning restore SYSLIB0039, CA5397

    /// <summary>Gets the versions that are used if none are configured.</summary>
    public static IReadOnlyList<string> Default { get; } = ["TLSv1.2", "TLSv1.3"];

    /// <summary>Returns the versions to use.</summary>
    /// <param name="names"><c>ssl.enabled.protocols</c>; null or empty: <see cref="Default"/>.</param>
    /// <param name="highest"><c>ssl.protocol</c>, the highest version to use; null or <c>TLS</c>: no limit.</param>
    /// <exception cref="TlsStoreException">A name is unknown, or no version is left.</exception>
    public static IReadOnlyList<string> UpTo(IReadOnlyList<string>? names, string? highest)
    {
        int limit = highest is null or "" or "TLS" or "SSL" ? Known.Length - 1 : IndexOf(highest, "ssl.protocol");
        string[] used = [.. (names is { Count: > 0 } ? names : Default).Where(name => IndexOf(name, "ssl.enabled.protocols") <= limit)];
        return used.Length > 0
            ? used
            : throw new TlsStoreException(
                $"ssl.enabled.protocols={string.Join(',', names ?? Default)} has no version up to ssl.protocol={highest}"
            );
    }

    /// <summary>Parses the names of versions.</summary>
    /// <exception cref="TlsStoreException">A name is unknown.</exception>
    public static SslProtocols Parse(IReadOnlyList<string> names) =>
        names.Aggregate(SslProtocols.None, static (all, name) => all | Known[IndexOf(name, "ssl.enabled.protocols")].Value);

    /// <summary>Parses <c>ssl.cipher.suites</c>. Returns null for an empty list, which means those of the system.</summary>
    /// <exception cref="TlsStoreException">A name is unknown, or the system does not allow a choice.</exception>
    public static CipherSuitesPolicy? ParseCipherSuites(IReadOnlyList<string> names)
    {
        if (names.Count == 0)
            return null;
        if (OperatingSystem.IsWindows() || OperatingSystem.IsAndroid())
            throw new TlsStoreException(
                "ssl.cipher.suites: this operating system has its own list, which programs cannot change; remove the key"
            );
        return new CipherSuitesPolicy(
            names.Select(static name =>
                Enum.TryParse(name, out TlsCipherSuite suite) && Enum.IsDefined(suite)
                    ? suite
                    : throw new TlsStoreException($"ssl.cipher.suites: {name} is unknown; expected names such as TLS_AES_256_GCM_SHA384")
            )
        );
    }

    private static int IndexOf(string name, string key)
    {
        int index = Array.FindIndex(Known, known => known.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        return index >= 0
            ? index
            : throw new TlsStoreException(
                $"{key}: {name} is unknown; expected {string.Join(", ", Known.Select(static known => known.Name))}"
            );
    }
}
