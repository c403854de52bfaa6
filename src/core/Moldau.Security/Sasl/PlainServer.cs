using System.Security.Cryptography;
using System.Text;

namespace Moldau.Security.Sasl;

/// <summary>The server's side of PLAIN. The messages to clients are those of Kafka, which its clients show.</summary>
/// <param name="passwordOf">Returns the password of a user; null if the user does not exist.</param>
public sealed class PlainServer(Func<string, string?> passwordOf) : ISaslServer
{
    /// <inheritdoc/>
    public SaslReply Evaluate(ReadOnlySpan<byte> token)
    {
        int parts = token.Count((byte)0) + 1;
        if (parts != 3)
            return SaslReply.RefuseOpenly($"Invalid SASL/PLAIN response: expected 3 tokens, got {Math.Min(parts, 4)}");
        int first = token.IndexOf((byte)0);
        ReadOnlySpan<byte> rest = token[(first + 1)..];
        int second = rest.IndexOf((byte)0);
        string requested = Encoding.UTF8.GetString(token[..first]),
            user = Encoding.UTF8.GetString(rest[..second]);
        ReadOnlySpan<byte> password = rest[(second + 1)..];
        if (user.Length == 0)
            return SaslReply.RefuseOpenly("Authentication failed: username not specified");
        if (password.IsEmpty)
            return SaslReply.RefuseOpenly("Authentication failed: password not specified");
        if (!Matches(password, passwordOf(user), out bool isKnown))
        {
            return SaslReply.RefuseOpenly(
                "Authentication failed: Invalid username or password",
                $"{(isKnown ? "wrong password for user" : "unknown user")} {SafeText.Quote(user)}"
            );
        }

        return requested.Length == 0 || requested == user
            ? SaslReply.Accept(new SaslLogin(user), [])
            : SaslReply.RefuseOpenly("Authentication failed: Client requested an authorization id that is different from username");
    }

    // Compares digests, so that the time depends neither on the length of the password nor on whether the user exists.
    private static bool Matches(ReadOnlySpan<byte> given, string? expected, out bool isKnown)
    {
        isKnown = expected is { Length: > 0 };
        Span<byte> left = stackalloc byte[SHA256.HashSizeInBytes],
            right = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(given, left);
        SHA256.HashData(Encoding.UTF8.GetBytes(expected ?? ""), right);
        return CryptographicOperations.FixedTimeEquals(left, right) && isKnown;
    }
}
