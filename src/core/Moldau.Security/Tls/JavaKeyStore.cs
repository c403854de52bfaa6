using System.Buffers.Binary;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Moldau.Security.Tls;

/// <summary>
/// Reads the JKS format of Java: private keys with their certificate chains, and trusted certificates. The format is protected by SHA-1
/// only, which is Java's choice; new stores are PKCS #12.
/// </summary>
internal static class JavaKeyStore
{
    private const uint Magic = 0xFEEDFEED,
        JceMagic = 0xCECECECE;
    private const int KeyTag = 1,
        CertificateTag = 2,
        DigestBytes = 20;
    private const string KeyProtection = "1.3.6.1.4.1.42.2.17.1.1";

    /// <summary>Returns whether a file begins as a store of Java.</summary>
    public static bool Recognizes(ReadOnlySpan<byte> file) =>
        file.Length >= 4 && BinaryPrimitives.ReadUInt32BigEndian(file) is Magic or JceMagic;

    /// <summary>
    /// Reads a store. Trusted are its trusted entries and the first certificate of each key, as for Java's trust managers.
    /// </summary>
    /// <param name="file">The content of the file.</param>
    /// <param name="password">The password of the store, which protects it against changes; null: not checked, as in Java.</param>
    /// <param name="keyPassword">The password of the private keys; null: they are skipped.</param>
    /// <exception cref="TlsStoreException">The file is damaged, or a password is wrong.</exception>
    public static (IReadOnlyList<KeyEntry> Keys, X509Certificate2Collection Trusted) Read(
        byte[] file,
        string? password,
        string? keyPassword
    )
    {
        if (password is not null)
            CheckDigest(file, password);
        List<KeyEntry> keys = [];
        X509Certificate2Collection trusted = [];
        try
        {
            var reader = new Reader(file);
            if (reader.Number() == JceMagic)
                throw new TlsStoreException(
                    "the format JCEKS is not supported; convert the file with: keytool -importkeystore -deststoretype PKCS12"
                );
            uint version = reader.Number();
            for (uint left = reader.Number(); left > 0; left--)
            {
                uint tag = reader.Number();
                reader.Skip(reader.Short()); // alias
                reader.Skip(sizeof(long)); // date of creation
                if (tag is not (KeyTag or CertificateTag))
                    throw new TlsStoreException("the file is damaged: it has an entry of an unknown type");
                byte[]? key = tag == KeyTag ? reader.Bytes((int)reader.Number()).ToArray() : null;
                List<X509Certificate2> chain = [];
                for (uint count = key is null ? 1 : reader.Number(); count > 0; count--)
                    chain.Add(ReadCertificate(ref reader, version));
                trusted.AddRange(chain.Take(1).ToArray());
                if (key is not null && keyPassword is not null)
                    keys.Add(KeyEntry.Match(chain, empty => empty.ImportPkcs8PrivateKey(Decrypt(key, keyPassword), out _)));
            }
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or AsnContentException)
        {
            throw new TlsStoreException("the file is damaged or cut off", e);
        }

        return (keys, trusted);
    }

    private static X509Certificate2 ReadCertificate(ref Reader reader, uint version)
    {
        if (version == 2)
            reader.Skip(reader.Short()); // its type: X.509
        return PemStore.Load(reader.Bytes((int)reader.Number()));
    }

    private static void CheckDigest(byte[] file, string password)
    {
        int end = file.Length - DigestBytes;
        if (
            end < 0
            || !Digest(password, Encoding.UTF8.GetBytes("Mighty Aphrodite"), file.AsSpan(0, end)).AsSpan().SequenceEqual(file.AsSpan(end))
        )
        {
            throw new TlsStoreException("the password is wrong, or the file is damaged");
        }
    }

    // The key is combined with a stream of SHA-1 digests that begins with the password and a salt, and is followed by a digest of its own.
    private static byte[] Decrypt(byte[] entry, string password)
    {
        AsnReader info = new AsnReader(entry, AsnEncodingRules.DER).ReadSequence();
        if (info.ReadSequence().ReadObjectIdentifier() != KeyProtection)
            throw new TlsStoreException(
                "a private key is encrypted in an unknown way; convert the file with: keytool -importkeystore -deststoretype PKCS12"
            );
        byte[] content = info.ReadOctetString();
        ReadOnlySpan<byte> block = content.AsSpan(0, DigestBytes),
            check = content.AsSpan(content.Length - DigestBytes);
        byte[] key = content[DigestBytes..^DigestBytes];
        for (int i = 0; i < key.Length; i++)
        {
            if (i % DigestBytes == 0)
                block = Digest(password, block, []);
            key[i] ^= block[i % DigestBytes];
        }

        return Digest(password, key, []).AsSpan().SequenceEqual(check)
            ? key
            : throw new TlsStoreException("the password of the private key (ssl.key.password) is wrong");
    }

    private static byte[] Digest(string password, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA1);
        digest.AppendData(Encoding.BigEndianUnicode.GetBytes(password));
        digest.AppendData(first);
        digest.AppendData(second);
        return digest.GetHashAndReset();
    }

    private ref struct Reader(ReadOnlySpan<byte> file)
    {
        private ReadOnlySpan<byte> rest = file;

        public uint Number() => BinaryPrimitives.ReadUInt32BigEndian(Bytes(sizeof(uint)));

        public int Short() => BinaryPrimitives.ReadUInt16BigEndian(Bytes(sizeof(ushort)));

        public void Skip(int count) => Bytes(count);

        public ReadOnlySpan<byte> Bytes(int count)
        {
            ReadOnlySpan<byte> taken = rest[..count];
            rest = rest[count..];
            return taken;
        }
    }
}
