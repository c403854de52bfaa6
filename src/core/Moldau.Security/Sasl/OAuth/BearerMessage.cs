using System.Text;

namespace Moldau.Security.Sasl.OAuth;

/// <summary>
/// The first message of an OAUTHBEARER client (RFC 7628): a header, then <c>key=value</c> pairs, each followed by the character 1, and
/// another one at the end.
/// </summary>
internal static class BearerMessage
{
    private const char Separator = '\u0001';
    private const string AuthKey = "auth=",
        Scheme = "Bearer ";

    /// <summary>Returns the message with a token and extensions.</summary>
    public static byte[] Write(string token, IReadOnlyDictionary<string, string>? extensions)
    {
        var message = new StringBuilder($"n,,{Separator}{AuthKey}{Scheme}{token}{Separator}");
        foreach ((string name, string value) in extensions ?? new Dictionary<string, string>())
            message.Append(name).Append('=').Append(value).Append(Separator);
        return Encoding.UTF8.GetBytes(message.Append(Separator).ToString());
    }

    /// <summary>
    /// Returns the authorization id, which may be empty, and the token; null if the message is malformed. Extensions are ignored, as
    /// Kafka's handlers do.
    /// </summary>
    public static (string AuthorizationId, string Token)? Read(ReadOnlySpan<byte> message)
    {
        if (message.Length > Limits.BearerMessageBytes)
            return null;
        string text = Encoding.UTF8.GetString(message);
        int start = text.IndexOf(Separator, StringComparison.Ordinal);
        if (
            start < 0
            || !text.StartsWith("n,", StringComparison.Ordinal)
            || !text.EndsWith($"{Separator}{Separator}", StringComparison.Ordinal)
            || text[start - 1] != ','
        )
            return null;
        string authorization = start > 2 ? text[2..(start - 1)] : "";
        if (authorization.Length > 0 && !authorization.StartsWith("a=", StringComparison.Ordinal))
            return null;
        string? auth = text[start..]
            .Split(Separator)
            .FirstOrDefault(static pair => pair.StartsWith(AuthKey, StringComparison.Ordinal))
            ?[AuthKey.Length..];
        if (auth is null || !auth.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
            return null;
        string token = auth[Scheme.Length..].Trim(' ');
        return token.Length > 0 && token.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '~' or '+' or '/' or '.' or '=')
            ? (authorization.Length > 0 ? authorization[2..] : "", token)
            : null;
    }
}
