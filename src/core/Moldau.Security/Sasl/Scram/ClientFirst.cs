namespace Moldau.Security.Sasl.Scram;

/// <summary>Represents the first message of a SCRAM client: <c>n,[a=authorization id],n=user,r=nonce[,extensions]</c>.</summary>
/// <param name="Header">The part before the user, which ends with a comma.</param>
/// <param name="Bare">The part after the header, which is signed.</param>
internal sealed record ClientFirst(string Header, string Bare, string AuthorizationId, string User, string Nonce, bool IsToken)
{
    /// <summary>The extension by which a client tells that the user name is the id of a delegation token.</summary>
    public const string TokenExtension = "tokenauth";

    /// <summary>Parses a message; null if it is malformed, or requires channel binding or unknown extensions.</summary>
    public static ClientFirst? Parse(ReadOnlySpan<byte> message)
    {
        if (!ScramText.TryDecode(message, out string? text) || !text.StartsWith("n,", StringComparison.Ordinal))
            return null;
        int end = text.IndexOf(',', 2);
        if (end < 0)
            return null;
        string authorization = text[2..end],
            bare = text[(end + 1)..];
        if (authorization.Length > 0 && !authorization.StartsWith("a=", StringComparison.Ordinal))
            return null;
        if (
            ScramText.Attributes(bare)
            is not [{ Key: "n", Value.Length: > 0 } name, { Key: "r", Value.Length: > 0 } nonce, .. var extensions]
        )
            return null;
        if (
            ScramText.Unescape(name.Value) is not { } user
            || ScramText.Unescape(authorization.Length > 0 ? authorization[2..] : "") is not { } authorizationId
        )
            return null;
        bool isToken = extensions.Any(static extension =>
            extension.Key == TokenExtension && extension.Value.Equals("true", StringComparison.OrdinalIgnoreCase)
        );
        return new ClientFirst(text[..(end + 1)], bare, authorizationId, user, nonce.Value, isToken);
    }
}
