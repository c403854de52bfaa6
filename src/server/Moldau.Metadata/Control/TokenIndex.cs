using System.Buffers.Binary;
using Moldau.Metadata.Image;
using Moldau.Security.Sasl;

namespace Moldau.Metadata.Control;

/// <summary>
/// Finds delegation tokens by their secrets, which are derived from the ids and not stored. Updated with every replayed record, and when
/// the image is reverted. Without the index, any request with a made-up secret would derive those of all tokens.
/// </summary>
/// <param name="secrets">Derives the secrets; null if tokens are disabled, and the index stays empty.</param>
internal sealed class TokenIndex(TokenSecrets? secrets)
{
    private const int KeyBytes = 16;

    // By the start of the secret. The whole secret is then compared in constant time.
    private readonly Dictionary<UInt128, string> ids = [];

    /// <summary>Returns the id of the token with a secret; null if there is none.</summary>
    internal string? Find(ReadOnlySpan<byte> secret) =>
        secrets is not null && secret.Length >= KeyBytes && ids.TryGetValue(KeyOf(secret), out string? id) && secrets.IsSecretOf(secret, id)
            ? id
            : null;

    internal void Add(string id)
    {
        if (secrets is not null)
            ids[KeyOf(secrets.SecretOf(id))] = id;
    }

    internal void Remove(string id)
    {
        if (secrets is not null)
            ids.Remove(KeyOf(secrets.SecretOf(id)));
    }

    /// <summary>Adds and removes the tokens in which two images differ.</summary>
    internal void Update(DelegationTokensImage before, DelegationTokensImage after)
    {
        if (secrets is null || ReferenceEquals(before, after))
            return;
        foreach (string id in before.Tokens.Keys.Where(id => !after.Tokens.ContainsKey(id)))
            Remove(id);
        foreach (string id in after.Tokens.Keys.Where(id => !before.Tokens.ContainsKey(id)))
            Add(id);
    }

    private static UInt128 KeyOf(ReadOnlySpan<byte> secret) => BinaryPrimitives.ReadUInt128LittleEndian(secret);
}
