using Microsoft.IdentityModel.Tokens;

namespace Moldau.Broker.Requests.Authentication.OAuth;

/// <summary>Represents the keys that an issuer has published.</summary>
/// <param name="All">All keys, also those that cannot verify a token.</param>
/// <param name="Standard">The RSA and ECDSA keys.</param>
internal sealed record KeySet(IList<JsonWebKey> All, IList<SecurityKey> Standard)
{
    public static KeySet Empty { get; } = new([], []);

    /// <summary>Gets the EdDSA keys.</summary>
    public IEnumerable<JsonWebKey> Edwards => All.Where(EdwardsSignatures.IsKey);

    /// <summary>Gets whether no token can be verified.</summary>
    public bool IsEmpty => Standard.Count == 0 && !Edwards.Any();

    /// <summary>Reads a JSON Web Key Set.</summary>
    /// <exception cref="ArgumentException">The text is none.</exception>
    public static KeySet Parse(string json)
    {
        var set = new JsonWebKeySet(json);
        return new KeySet(set.Keys, set.GetSigningKeys());
    }

    /// <summary>Returns the key with an id; null if there is none.</summary>
    public JsonWebKey? Find(string? id) => id is { Length: > 0 } ? All.FirstOrDefault(key => key.Kid == id) : null;
}
