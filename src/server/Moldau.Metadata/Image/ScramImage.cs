using System.Collections.Immutable;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Metadata.Image;

/// <summary>Identifies a SCRAM credential by user and mechanism (1 SHA-256, 2 SHA-512).</summary>
public readonly record struct ScramCredentialKey(sbyte Mechanism, string User) : IComparable<ScramCredentialKey>
{
    public int CompareTo(ScramCredentialKey other)
    {
        int byMechanism = Mechanism.CompareTo(other.Mechanism);
        return byMechanism != 0 ? byMechanism : string.CompareOrdinal(User, other.User);
    }
}

/// <summary>Represents the SCRAM credentials. Immutable.</summary>
public sealed record ScramImage
{
    /// <summary>An image without credentials.</summary>
    public static readonly ScramImage Empty = new();

    /// <summary>Gets the credentials by mechanism and user.</summary>
    public ImmutableSortedDictionary<ScramCredentialKey, ScramCredential> Credentials { get; init; } =
        ImmutableSortedDictionary<ScramCredentialKey, ScramCredential>.Empty;

    /// <summary>Returns the credential of a user for a mechanism; null if there is none.</summary>
    public ScramCredential? Find(ScramMechanism mechanism, string user) =>
        Credentials.GetValueOrDefault(new ScramCredentialKey(mechanism.Type, user));

    internal ScramImage Replay(UserScramCredentialRecord r) =>
        this with
        {
            Credentials = Credentials.SetItem(
                new ScramCredentialKey(r.Mechanism, r.Name),
                new ScramCredential([.. r.Salt], [.. r.StoredKey], [.. r.ServerKey], r.Iterations)
            ),
        };

    internal ScramImage Replay(RemoveUserScramCredentialRecord record)
    {
        var key = new ScramCredentialKey(record.Mechanism, record.Name);
        if (!Credentials.ContainsKey(key))
            throw new MetadataReplayException(
                $"RemoveUserScramCredentialRecord for user {record.Name} and mechanism {record.Mechanism}, which does not exist"
            );
        return this with { Credentials = Credentials.Remove(key) };
    }
}
