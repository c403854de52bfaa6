namespace Moldau.Security.Sasl.OAuth;

/// <summary>Checks the extensions that a client sends with an access token (KIP-342).</summary>
public static class BearerExtensions
{
    /// <summary>Returns why brokers would refuse the extensions; null if they are valid.</summary>
    public static string? ProblemOf(IReadOnlyDictionary<string, string> extensions)
    {
        foreach ((string name, string value) in extensions)
        {
            if (name == "auth")
                return "the extension 'auth' is reserved for the token";
            if (name.Length == 0 || !name.All(char.IsAsciiLetter))
                return $"the extension '{name}' must have a name of letters from A to Z";
            if (value is not { Length: > 0 } || !value.All(static c => c is (>= ' ' and <= '~') or '\t' or '\r' or '\n'))
                return $"the extension '{name}' must have a value of printable ASCII characters";
        }

        return null;
    }
}
