using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Operations;
using Moldau.Security.Tls;

namespace Moldau.Commands.Security;

/// <summary>Represents a listener of a node that uses TLS.</summary>
/// <param name="Name">The name of the listener.</param>
/// <param name="Address">Where others reach it.</param>
/// <param name="IsForNodes">Whether peers authenticate with their certificates.</param>
internal sealed record SecuredListener(string Name, HttpAddress Address, bool IsForNodes);

/// <summary>Represents the folder of a node in a <see cref="ClusterFolder"/>.</summary>
internal sealed class FolderNode
{
    /// <summary>The name of a node's configuration file.</summary>
    public const string SettingsFile = "server.properties";

    private const string Prefix = "node";

    private readonly string folder;

    private FolderNode(int id, string folder)
    {
        (Id, this.folder) = (id, folder);
        try
        {
            foreach ((string key, string value) in PropertiesText.Parse(File.ReadAllText(PathOf(SettingsFile))))
                Settings[key] = value;
        }
        catch (FormatException e)
        {
            throw new UsageException($"{PathOf(SettingsFile)}, {e.Message}");
        }
    }

    public int Id { get; }

    /// <summary>Gets the keys and values in its configuration file.</summary>
    public Dictionary<string, string> Settings { get; } = new(StringComparer.Ordinal);

    public string TrustFile => PathOf("ca.crt");

    public string KeyFile => PathOf("node.pem");

    /// <summary>Gets its certificate; null if the file is missing.</summary>
    /// <exception cref="UsageException">The file is damaged.</exception>
    public KeyEntry? Key =>
        field ??= File.Exists(KeyFile)
            ? PemFiles.ReadKey(KeyFile, ". Delete the file, and 'moldau security renew' issues a new one")
            : null;

    /// <summary>Gets its listeners with TLS, except those with a keystore of their own, such as one from a public CA.</summary>
    public IEnumerable<SecuredListener> Listeners =>
        from bound in Entries("listeners", "://")
        let protocol = Entries("listener.security.protocol.map", ":").GetValueOrDefault(bound.Key, bound.Key)
        let address = Parse(Entries("advertised.listeners", "://").GetValueOrDefault(bound.Key, bound.Value))
        where address is not null && (protocol is "SSL" or "SASL_SSL") && !HasOwn(bound.Key, "keystore")
        select new SecuredListener(bound.Key, address, protocol == "SSL" && !HasOwn(bound.Key, "truststore"));

    /// <summary>Gets the host by which others know it.</summary>
    /// <exception cref="UsageException">Its configuration does not tell.</exception>
    public string Host =>
        Listeners.FirstOrDefault()?.Address.Host ?? throw new UsageException($"{PathOf(SettingsFile)} has no listener with TLS");

    /// <summary>Returns the name of a node's folder, which is also the common name in its certificate.</summary>
    public static string NameOf(int id) => $"{Prefix}{id}";

    /// <summary>Returns the nodes in a directory; none if it does not exist.</summary>
    public static IEnumerable<FolderNode> ReadAll(string directory)
    {
        foreach (string path in Directory.Exists(directory) ? Directory.EnumerateDirectories(directory, Prefix + "*") : [])
        {
            if (
                int.TryParse(Path.GetFileName(path).AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int id)
                && HasSettings(path)
            )
                yield return new FolderNode(id, path);
        }
    }

    /// <summary>Returns a path in its folder.</summary>
    public string PathOf(string name) => ClusterFolder.Join(folder, name);

    /// <summary>Returns whether its certificate is from a CA.</summary>
    public bool IsIssuedBy(X509Certificate2 authority) => Key is not null && CertificateExpiry.IsIssuedBy(Key.Certificate, authority);

    // Not File.Exists, which would hide a node whose folder belongs to another user.
    private static bool HasSettings(string folder) => Directory.EnumerateFiles(folder, SettingsFile).Any();

    private static HttpAddress? Parse(string text) => HttpAddress.TryParse(text, out HttpAddress? address) ? address : null;

    private bool HasOwn(string listener, string store) =>
        Settings.TryGetValue($"listener.name.{listener.ToLowerInvariant()}.ssl.{store}.location", out string? own)
        && own != Settings.GetValueOrDefault($"ssl.{store}.location");

    private Dictionary<string, string> Entries(string key, string separator)
    {
        Dictionary<string, string> entries = new(StringComparer.OrdinalIgnoreCase);
        foreach (string entry in Settings.GetValueOrDefault(key, "").Split(','))
        {
            if (entry.Split(separator, 2, StringSplitOptions.TrimEntries) is [var name, var value])
                entries[name] = value;
        }

        return entries;
    }
}
