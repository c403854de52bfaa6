using System.Security.Cryptography;
using System.Text;

namespace Moldau.Security.Sasl.Scram;

/// <summary>The server's side of SCRAM (RFC 5802), for users and for delegation tokens.</summary>
/// <param name="mechanism">The mechanism.</param>
/// <param name="accountOf">Returns the account of a user, or of a delegation token if the second argument is true; null if there is
/// none.</param>
/// <param name="nonce">Random text without commas.</param>
public sealed class ScramServer(ScramMechanism mechanism, Func<string, bool, ScramAccount?> accountOf, string nonce) : ISaslServer
{
    private ClientFirst? first;
    private ScramAccount? account;
    private string serverFirst = "";

    /// <inheritdoc/>
    public SaslReply Evaluate(ReadOnlySpan<byte> token) => first is null ? Begin(token) : Finish(token);

    private SaslReply Begin(ReadOnlySpan<byte> token)
    {
        first = ClientFirst.Parse(token);
        if (first is null)
            return SaslReply.Refuse("malformed first SCRAM message");
        string who = $"{(first.IsToken ? "delegation token" : "user")} {SafeText.Quote(first.User)}";
        account = accountOf(first.User, first.IsToken);
        if (account is null)
            return SaslReply.Refuse($"{who} has no {mechanism} credential");
        if (first.AuthorizationId.Length > 0 && first.AuthorizationId != first.User)
            return SaslReply.RefuseOpenly("Authentication failed: Client requested an authorization id that is different from username");
        if (account.Credential.Iterations < ScramMechanism.IterationsMin)
            return SaslReply.Refuse($"the credential of {who} has fewer than {ScramMechanism.IterationsMin} iterations");
        serverFirst =
            $"r={first.Nonce}{nonce},s={Convert.ToBase64String(account.Credential.Salt.AsSpan())},i={account.Credential.Iterations}";
        return SaslReply.Challenge(Encoding.UTF8.GetBytes(serverFirst));
    }

    private SaslReply Finish(ReadOnlySpan<byte> token)
    {
        if (
            !ScramText.TryDecode(token, out string? text)
            || ScramText.Attributes(text) is not [{ Key: "c" } binding, { Key: "r" } echoed, .., { Key: "p" } proof]
        )
            return SaslReply.Refuse("malformed final SCRAM message");
        // librdkafka before 2.6.1 repeats its own nonce. The proof covers both nonces all the same.
        bool repeatsNonce = echoed.Value == first!.Nonce + first.Nonce + nonce;
        if (echoed.Value != first.Nonce + nonce && !repeatsNonce)
            return SaslReply.Refuse("the final SCRAM message has another nonce");
        // Java's client sends the header without the authorization id.
        if (
            ScramText.Base64(binding.Value) is not { } header
            || Encoding.UTF8.GetString(header) is var sent && sent != first.Header && sent != "n,,"
        )
            return SaslReply.Refuse("the final SCRAM message has another header");
        string signed = $"{first.Bare},{serverFirst},{text[..text.LastIndexOf(",p=", StringComparison.Ordinal)]}";
        ScramCredential credential = account!.Credential;
        if (ScramText.Base64(proof.Value) is not { } given || !IsProof(given, credential, signed))
            return SaslReply.Refuse(
                $"wrong {(first.IsToken ? "secret for delegation token" : "password for user")} {SafeText.Quote(first.User)}"
            );
        byte[] signature = ScramKeys.Sign(mechanism, credential.ServerKey.AsSpan(), signed);
        return SaslReply.Accept(
            new SaslLogin(account.User) { IsByToken = first.IsToken, ExpiresAtMs = account.ExpiresAtMs },
            Encoding.UTF8.GetBytes($"v={Convert.ToBase64String(signature)}"),
            repeatsNonce
                ? $"the client of user {SafeText.Quote(first.User)} repeats its own SCRAM nonce, as librdkafka does before version 2.6.1"
                : null
        );
    }

    private bool IsProof(byte[] proof, ScramCredential credential, string signed)
    {
        if (proof.Length != mechanism.HashBytes)
            return false;
        byte[] clientKey = ScramKeys.Xor(proof, ScramKeys.Sign(mechanism, credential.StoredKey.AsSpan(), signed));
        return CryptographicOperations.FixedTimeEquals(ScramKeys.StoredKey(mechanism, clientKey), credential.StoredKey.AsSpan());
    }
}
