using System.Security.Cryptography;
using System.Text;
using Moldau.Runtime;

namespace Moldau.Broker.Backups;

/// <summary>
/// Encrypts with AES-256-GCM: a random salt, the tag, and the encrypted bytes. Key and nonce are derived from the operator's secret and the
/// salt by HKDF-SHA-256, so that each key is used once.
/// </summary>
internal static class SecretBox
{
    private const int SaltBytes = 32,
        TagBytes = 16,
        KeyBytes = 32,
        NonceBytes = 12;

    /// <summary>Encrypts bytes.</summary>
    public static byte[] Seal(byte[] plain, string secret, IScheduler scheduler)
    {
        byte[] box = new byte[SaltBytes + TagBytes + plain.Length];
        scheduler.FillRandom(box.AsSpan(0, SaltBytes));
        byte[] derived = Derive(secret, box);
        using var cipher = new AesGcm(derived.AsSpan(0, KeyBytes), TagBytes);
        cipher.Encrypt(derived.AsSpan(KeyBytes), plain, box.AsSpan(SaltBytes + TagBytes), box.AsSpan(SaltBytes, TagBytes));
        return box;
    }

    /// <summary>Decrypts bytes. Returns null if they were encrypted with another secret.</summary>
    public static byte[]? Open(byte[] box, string secret)
    {
        if (box.Length < SaltBytes + TagBytes)
            return null;
        byte[] derived = Derive(secret, box),
            plain = new byte[box.Length - SaltBytes - TagBytes];
        using var cipher = new AesGcm(derived.AsSpan(0, KeyBytes), TagBytes);
        try
        {
            cipher.Decrypt(derived.AsSpan(KeyBytes), box.AsSpan(SaltBytes + TagBytes), box.AsSpan(SaltBytes, TagBytes), plain);
            return plain;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private static byte[] Derive(string secret, byte[] box) =>
        HKDF.DeriveKey(
            HashAlgorithmName.SHA256,
            Encoding.UTF8.GetBytes(secret),
            KeyBytes + NonceBytes,
            box[..SaltBytes],
            "moldau backup"u8.ToArray()
        );
}
