using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Operations;
using Moldau.Security.Tls;

namespace Moldau.Commands.Security;

/// <summary>
/// Represents the directory that <c>security init</c> has created, as it was when it was read. It has no file with a state: the step of a CA
/// rotation follows from the certificates, so that an interrupted step can be repeated.
/// </summary>
internal sealed class ClusterFolder
{
    // The HResult of opening a locked file.
    private const int WouldBlockLinux = 11,
        WouldBlockMac = 35,
        WindowsSharingViolation = unchecked((int)0x80070020);

    private readonly string path;

    /// <summary>Reads the directory.</summary>
    /// <param name="path">Its full path.</param>
    /// <exception cref="UsageException">It has no cluster, or a file is damaged.</exception>
    public ClusterFolder(string path)
    {
        this.path = path;
        Nodes = [.. FolderNode.ReadAll(path).OrderBy(static node => node.Id)];
        if (Nodes.Count == 0 || !File.Exists(TrustFile))
            throw new UsageException($"{path} has no cluster; 'moldau security init' without --add creates one");
        X509Certificate2Collection trusted = PemFiles.ReadCertificates(TrustFile);
        (Authority, Successor) = (
            from old in trusted
            from next in trusted
            where CertificateIssuer.Succeeds(next, old)
            select ((X509Certificate2, X509Certificate2?))(old, next)
        ).LastOrDefault((FindAuthority(trusted), null));
    }

    /// <summary>Gets the nodes, by id.</summary>
    public IReadOnlyList<FolderNode> Nodes { get; }

    /// <summary>Gets the certificate of the CA; during a rotation, the old one.</summary>
    public X509Certificate2 Authority { get; }

    /// <summary>Gets the certificate of the new CA; null outside a rotation.</summary>
    public X509Certificate2? Successor { get; }

    /// <summary>Gets whether the new CA has begun to issue the certificates of the nodes.</summary>
    public bool HasSwitched => Successor is not null && Nodes.Any(node => node.IsIssuedBy(Successor));

    /// <summary>Gets the certificate of the CA that issues certificates now.</summary>
    public X509Certificate2 Issuing => HasSwitched ? Successor! : Authority;

    /// <summary>Gets the truststore of clients.</summary>
    public string TrustFile => PathOf("ca.crt");

    /// <summary>Gets the file with the private key of the CA.</summary>
    public string KeyFile => PathOf("ca.key");

    /// <summary>Gets the file with the private key of the new CA, until that replaces <see cref="KeyFile"/>.</summary>
    public string NextKeyFile => PathOf("ca-next.key");

    /// <summary>Returns a path below a directory. Without backslashes, which are escapes in properties files.</summary>
    public static string Join(string directory, params ReadOnlySpan<string> parts) => Path.Join([directory, .. parts]).Replace('\\', '/');

    /// <summary>Returns a path in the directory.</summary>
    public string PathOf(params ReadOnlySpan<string> parts) => Join(path, parts);

    /// <summary>Keeps other commands from changing a directory until the result is disposed.</summary>
    /// <exception cref="IOException">Another command is at work.</exception>
    public static IDisposable? Lock(string directory)
    {
        if (!Directory.Exists(directory))
            return null;
        string file = Join(directory, ".lock");
        try
        {
            return new FileStream(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
        }
        catch (IOException e) when (e.HResult is WouldBlockLinux or WouldBlockMac or WindowsSharingViolation)
        {
            throw new IOException(
                $"another 'moldau security' command is changing {directory}, so this one has changed nothing. "
                    + $"Run it again when the other has ended. Do not delete {file}: the lock ends with that process",
                e
            );
        }
    }

    /// <summary>Returns the CA with a certificate; null if its key is not in the directory.</summary>
    public CertificateIssuer? FindIssuer(X509Certificate2 authority, DateTimeOffset now) =>
        Load(authority, KeyFile, now) ?? Load(authority, NextKeyFile, now);

    /// <summary>Returns the CA with a certificate.</summary>
    /// <exception cref="UsageException">It has expired, or its key is not in the directory.</exception>
    public CertificateIssuer OpenIssuer(X509Certificate2 authority, DateTimeOffset now)
    {
        bool isNext = ReferenceEquals(authority, Successor) && !HasSwitched;
        string file = isNext ? NextKeyFile : KeyFile,
            replace = isNext ? $"remove the last certificate from {TrustFile}, and run 'moldau security renew {path} --ca add' again"
            : Successor is null ? $"replace the CA: moldau security renew {path} --ca add"
            : $"complete the rotation: moldau security renew {path} --ca {(HasSwitched ? "retire" : "switch")}";
        if (CertificateTrust.TimeProblem(authority, now) is { } problem)
            throw new UsageException($"the CA {problem}. To go on, {replace}");
        return FindIssuer(authority, now)
            ?? throw new UsageException(
                $"{file} {(File.Exists(file) ? $"is not the key of {authority.Subject}" : "is missing")}: put it back for this command, "
                    + $"which issues certificates. If it is lost, {replace}"
            );
    }

    /// <summary>Makes the key of the new CA that of the cluster, if it is in <see cref="NextKeyFile"/>.</summary>
    public void PromoteNextKey(DateTimeOffset now)
    {
        using CertificateIssuer? next = Load(Successor!, NextKeyFile, now);
        if (next is not null)
            File.Move(NextKeyFile, KeyFile, overwrite: true);
    }

    private static CertificateIssuer? Load(X509Certificate2 authority, string keyFile, DateTimeOffset now)
    {
        try
        {
            return File.Exists(keyFile) ? CertificateIssuer.Load(authority.ExportCertificatePem(), File.ReadAllText(keyFile), now) : null;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    // The truststore may also have the CAs of clients, or of other clusters.
    private X509Certificate2 FindAuthority(X509Certificate2Collection trusted) =>
        trusted.Count == 1 ? trusted[0] : trusted.FirstOrDefault(each => Nodes.Any(node => node.IsIssuedBy(each))) ?? trusted[0];
}
