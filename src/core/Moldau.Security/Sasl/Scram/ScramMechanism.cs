using System.Security.Cryptography;

namespace Moldau.Security.Sasl.Scram;

/// <summary>Represents SCRAM with one hash algorithm.</summary>
public sealed class ScramMechanism
{
    /// <summary>The lowest iteration count of credentials, as in RFC 7677 and Kafka.</summary>
    public const int IterationsMin = 4096;

    /// <summary>The highest iteration count of credentials, as in Kafka: the server's part of a login must stay cheap.</summary>
    public const int IterationsMax = 16384;

    private ScramMechanism(string name, sbyte type, HashAlgorithmName hash, int hashBytes) =>
        (Name, Type, Hash, HashBytes) = (name, type, hash, hashBytes);

    /// <summary>Gets SCRAM-SHA-256.</summary>
    public static ScramMechanism Sha256 { get; } = new(SaslMechanisms.ScramSha256, 1, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes);

    /// <summary>Gets SCRAM-SHA-512.</summary>
    public static ScramMechanism Sha512 { get; } = new(SaslMechanisms.ScramSha512, 2, HashAlgorithmName.SHA512, SHA512.HashSizeInBytes);

    /// <summary>Gets the name of the SASL mechanism.</summary>
    public string Name { get; }

    /// <summary>Gets Kafka's code in requests and records.</summary>
    public sbyte Type { get; }

    internal HashAlgorithmName Hash { get; }

    internal int HashBytes { get; }

    /// <summary>Returns the mechanism with a name; null if it is not SCRAM.</summary>
    public static ScramMechanism? Find(string name) =>
        name switch
        {
            SaslMechanisms.ScramSha256 => Sha256,
            SaslMechanisms.ScramSha512 => Sha512,
            _ => null,
        };

    /// <summary>Returns the mechanism with a code; null if it is unknown.</summary>
    public static ScramMechanism? Find(sbyte type) =>
        type switch
        {
            1 => Sha256,
            2 => Sha512,
            _ => null,
        };

    /// <inheritdoc/>
    public override string ToString() => Name;
}
