using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Moldau.Security.Sasl.Scram;

/// <summary>The client's side of SCRAM (RFC 5802). The exchange proves to the client, too, that the server knows the credential.</summary>
/// <param name="mechanism">The mechanism.</param>
/// <param name="user">The name of the user, or the id of a delegation token.</param>
/// <param name="password">The password, or the HMAC of the token in Base64.</param>
/// <param name="nonce">Random text without commas.</param>
/// <param name="isToken">Whether to log in with a delegation token.</param>
public sealed class ScramClient(ScramMechanism mechanism, string user, string password, string nonce, bool isToken = false) : ISaslClient
{
    private const string Header = "n,,";

    private readonly string first = $"n={ScramText.Escape(user)},r={nonce}{(isToken ? $",{ClientFirst.TokenExtension}=true" : "")}";
    private byte[]? expected;
    private int step;

    /// <inheritdoc/>
    public byte[]? Respond(ReadOnlySpan<byte> challenge) =>
        step++ switch
        {
            0 => Encoding.UTF8.GetBytes(Header + first),
            1 => Prove(challenge),
            2 => Verify(challenge),
            _ => throw new SaslException("the server continues a SCRAM exchange that is complete"),
        };

    private byte[] Prove(ReadOnlySpan<byte> challenge)
    {
        if (
            !ScramText.TryDecode(challenge, out string? text)
            || ScramText.Attributes(text) is not [{ Key: "r" } both, { Key: "s" } salted, { Key: "i" } count, ..]
            || ScramText.Base64(salted.Value) is not { } salt
            || !int.TryParse(count.Value, NumberStyles.None, CultureInfo.InvariantCulture, out int iterations)
        )
        {
            throw new SaslException("the server has sent a malformed SCRAM challenge");
        }

        if (!both.Value.StartsWith(nonce, StringComparison.Ordinal) || both.Value.Length == nonce.Length)
            throw new SaslException("the server's SCRAM challenge has another nonce");
        if (iterations is < ScramMechanism.IterationsMin or > Limits.ClientIterations)
            throw new SaslException(
                $"the server asks for {iterations} SCRAM iterations; {ScramMechanism.IterationsMin} to {Limits.ClientIterations} are allowed"
            );
        string final = $"c={Convert.ToBase64String(Encoding.UTF8.GetBytes(Header))},r={both.Value}",
            signed = $"{first},{text},{final}";
        byte[] key = ScramKeys.SaltPassword(mechanism, password, salt, iterations),
            clientKey = ScramKeys.ClientKey(mechanism, key);
        byte[] proof = ScramKeys.Xor(clientKey, ScramKeys.Sign(mechanism, ScramKeys.StoredKey(mechanism, clientKey), signed));
        expected = ScramKeys.Sign(mechanism, ScramKeys.ServerKey(mechanism, key), signed);
        return Encoding.UTF8.GetBytes($"{final},p={Convert.ToBase64String(proof)}");
    }

    private byte[]? Verify(ReadOnlySpan<byte> challenge)
    {
        if (!ScramText.TryDecode(challenge, out string? text) || ScramText.Attributes(text) is not [var answer, ..])
            throw new SaslException("the server has sent a malformed final SCRAM message");
        if (answer.Key == "e")
            throw new SaslException($"the server has ended the SCRAM exchange: {SafeText.Quote(answer.Value)}");
        bool isProven =
            answer.Key == "v"
            && ScramText.Base64(answer.Value) is { } signature
            && CryptographicOperations.FixedTimeEquals(signature, expected);
        return isProven ? null : throw new SaslException("the server has not proven that it knows the user's credential");
    }
}
