using Moldau.Operations;

namespace Moldau.Commands.Profiles;

/// <summary>Writes <c>sasl.jaas.config</c> for a user with a password.</summary>
internal static class LoginModules
{
    private const string Package = "org.apache.kafka.common.security.";

    /// <summary>Returns the login module of a mechanism with its options.</summary>
    /// <exception cref="UsageException">The mechanism does not log in with a password.</exception>
    public static string For(string mechanism, string user, string password)
    {
        string module = mechanism.ToUpperInvariant() switch
        {
            "PLAIN" => "plain.PlainLoginModule",
            "SCRAM-SHA-256" or "SCRAM-SHA-512" => "scram.ScramLoginModule",
            _ => throw new UsageException(
                $"--user: the mechanism {mechanism} has no passwords; give sasl.jaas.config with -X or in a file"
            ),
        };
        return $"{Package}{module} required username=\"{Escape(user)}\" password=\"{Escape(password)}\";";
    }

    /// <summary>Escapes a text that stands between quotes.</summary>
    public static string Escape(string text) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
}
