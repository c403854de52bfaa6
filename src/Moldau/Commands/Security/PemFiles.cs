using System.Security.Cryptography.X509Certificates;
using System.Text;
using Moldau.Operations;
using Moldau.Runtime;
using Moldau.Security.Tls;

namespace Moldau.Commands.Security;

/// <summary>Reads and replaces files with certificates and keys, which running nodes may read at any time.</summary>
internal static class PemFiles
{
    /// <summary>Returns the certificates in a truststore.</summary>
    /// <exception cref="UsageException">The file cannot be used.</exception>
    public static X509Certificate2Collection ReadCertificates(string path) => Read("ssl.truststore.location", path).Trusted!;

    /// <summary>Returns the certificate in a keystore, with its key.</summary>
    /// <param name="path">The file.</param>
    /// <param name="remedy">What to add to the message if its content is unusable.</param>
    /// <exception cref="UsageException">The file cannot be used.</exception>
    public static KeyEntry ReadKey(string path, string remedy = "") => Read("ssl.keystore.location", path, remedy).Key!;

    /// <summary>Returns the text of a truststore.</summary>
    public static string TextOf(IEnumerable<X509Certificate2> certificates) =>
        string.Concat(certificates.Select(static each => each.ExportCertificatePem() + "\n"));

    /// <summary>Writes files in order, or none if one of them may not be written.</summary>
    /// <remarks>
    /// An existing file is overwritten in place. A renamed one would belong to the user of this command, and a node that runs as another
    /// user could not read it. In place, it keeps its owner, mode, access list and links.
    /// </remarks>
    public static void Write(IReadOnlyList<PemWrite> files)
    {
        foreach (PemWrite file in files.Where(static file => File.Exists(file.Path)))
            Open(file.Path).Dispose();
        foreach ((string path, string text, bool isPrivate) in files)
        {
            byte[] bytes = Encoding.ASCII.GetBytes(text);
            if (!File.Exists(path))
            {
                Create(path, bytes, isPrivate);
                continue;
            }

            using FileStream file = Open(path);
            Overwrite(file, bytes, () => DiskFlush.File(file.SafeFileHandle, path));
        }
    }

    /// <summary>Replaces PEM text so that the file has all of the old or all of the new text after each operation.</summary>
    /// <remarks>
    /// The text is replaced by a single write that does not change the length, which a power failure could lose separately. Line breaks
    /// make up the difference. A full disk therefore fails before the text is touched.
    /// </remarks>
    public static void Overwrite(Stream file, byte[] bytes, Action flush)
    {
        int growth = bytes.Length - (int)file.Length;
        if (growth > 0)
        {
            file.Position = file.Length;
            file.Write([.. LineBreaks(growth)]);
            flush();
        }

        file.Position = 0;
        file.Write([.. bytes, .. LineBreaks(-growth)]);
        flush();
        file.SetLength(bytes.Length);
    }

    private static IEnumerable<byte> LineBreaks(int count) => Enumerable.Repeat((byte)'\n', Math.Max(0, count));

    private static void Create(string path, byte[] bytes, bool isPrivate)
    {
        string draft = path + ".tmp";
        File.Delete(draft);
        using (FileStream file = isPrivate ? PrivateFiles.Create(draft) : File.Create(draft))
        {
            file.Write(bytes);
            file.Flush();
            DiskFlush.File(file.SafeFileHandle, draft);
        }

        File.Move(draft, path);
    }

    private static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);

    private static CertificateStores Read(string key, string path, string remedy = "")
    {
        try
        {
            return StoreContents.Read(name => name == key ? path : null, File.ReadAllBytes).Parse();
        }
        catch (TlsStoreException e)
        {
            bool isUnread = e.InnerException is IOException or UnauthorizedAccessException;
            throw new UsageException(e.Message.Replace($"{key}=", "", StringComparison.Ordinal) + (isUnread ? "" : remedy));
        }
    }
}

/// <summary>Represents the next content of a file.</summary>
/// <param name="Path">The path.</param>
/// <param name="Text">The content.</param>
/// <param name="IsPrivate">Whether only the current user may read it, if it is new.</param>
internal sealed record PemWrite(string Path, string Text, bool IsPrivate = false);
