using System.Security.Cryptography;
using System.Text;

namespace Moldau.Security.Sasl.Scram;

/// <summary>The key derivations of RFC 5802.</summary>
public static class ScramKeys
{
    /// <summary>Returns the salted password. Takes about a millisecond for 4096 iterations.</summary>
    public static byte[] SaltPassword(ScramMechanism mechanism, string password, ReadOnlySpan<byte> salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, mechanism.Hash, mechanism.HashBytes);

    /// <summary>Returns the credential that a server stores.</summary>
    public static ScramCredential CredentialOf(
        ScramMechanism mechanism,
        ReadOnlySpan<byte> saltedPassword,
        ReadOnlySpan<byte> salt,
        int iterations
    ) =>
        new(
            [.. salt],
            [.. StoredKey(mechanism, ClientKey(mechanism, saltedPassword))],
            [.. ServerKey(mechanism, saltedPassword)],
            iterations
        );

    internal static byte[] ClientKey(ScramMechanism mechanism, ReadOnlySpan<byte> saltedPassword) =>
        Sign(mechanism, saltedPassword, "Client Key");

    internal static byte[] ServerKey(ScramMechanism mechanism, ReadOnlySpan<byte> saltedPassword) =>
        Sign(mechanism, saltedPassword, "Server Key");

    internal static byte[] StoredKey(ScramMechanism mechanism, ReadOnlySpan<byte> clientKey) =>
        CryptographicOperations.HashData(mechanism.Hash, clientKey);

    internal static byte[] Sign(ScramMechanism mechanism, ReadOnlySpan<byte> key, string message) =>
        CryptographicOperations.HmacData(mechanism.Hash, key, Encoding.UTF8.GetBytes(message));

    internal static byte[] Xor(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        byte[] result = new byte[left.Length];
        for (int i = 0; i < result.Length; i++)
            result[i] = (byte)(left[i] ^ right[i]);
        return result;
    }
}
