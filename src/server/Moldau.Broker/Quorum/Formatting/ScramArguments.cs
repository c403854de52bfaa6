using System.Globalization;
using Moldau.Encodings;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Runtime;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Quorum.Formatting;

/// <summary>
/// Parses <c>--add-scram</c>, such as <c>SCRAM-SHA-256=[name=alice,password=secret]</c>. The other keys are <c>iterations</c>, <c>salt</c>,
/// and <c>saltedpassword</c> instead of <c>password</c>.
/// Messages are those of Kafka, but without the text of the argument, which contains a secret.
/// </summary>
internal static class ScramArguments
{
    private const int SaltBytes = 20;

    /// <summary>Returns the records of the credentials.</summary>
    /// <exception cref="FormatRefusedException">An argument is invalid.</exception>
    public static IReadOnlyList<MetadataRecord> Parse(IEnumerable<string> arguments, IScheduler scheduler) =>
        [.. arguments.Select(argument => Parse(argument, scheduler))];

    private static MetadataRecord Parse(string argument, IScheduler scheduler)
    {
        if (argument.Trim().Split('=', 2) is not [var mechanismName, var config])
            throw new FormatRefusedException("Failed to find equals sign in SCRAM argument");
        ScramMechanism mechanism = ScramMechanism.Find(mechanismName)
            ?? throw new FormatRefusedException($"The add-scram mechanism {mechanismName} is not supported.");
        if (!config.StartsWith('['))
            throw new FormatRefusedException("Expected configuration string to start with [");
        if (!config.EndsWith(']'))
            throw new FormatRefusedException("Expected configuration string to end with ]");
        Dictionary<string, string> parts = Split(config[1..^1]);
        if (!parts.Remove("name", out string? name))
            throw new FormatRefusedException("You must supply 'name' to add-scram");
        ScramCredential credential = CredentialOf(mechanism, parts, scheduler);
        return parts.Count == 0
            ? new MetadataRecord(ScramRecords.Of(name, mechanism.Type, credential), 0)
            : throw new FormatRefusedException(
                $"Unknown SCRAM configurations: {string.Join(", ", parts.Keys.Order(StringComparer.Ordinal))}"
            );
    }

    private static Dictionary<string, string> Split(string config)
    {
        var parts = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string part in config.Split(','))
        {
            if (part.Split('=', 2) is not [var key, var value])
                throw new FormatRefusedException("No equals sign found in SCRAM component");
            parts[key.Trim()] = value.Length >= 2 && value.StartsWith('"') && value.EndsWith('"') ? value[1..^1] : value;
        }

        return parts;
    }

    // Removes the keys that it reads.
    private static ScramCredential CredentialOf(ScramMechanism mechanism, Dictionary<string, string> parts, IScheduler scheduler)
    {
        byte[]? salt = parts.Remove("salt", out string? saltText) ? Base64(saltText, "salt") : null;
        int iterations = ScramMechanism.IterationsMin;
        if (
            parts.Remove("iterations", out string? count)
            && !int.TryParse(count, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out iterations)
        )
            throw new FormatRefusedException($"Failed to parse iterations count: {count}");
        if (iterations < ScramMechanism.IterationsMin)
            throw new FormatRefusedException(
                $"The 'iterations' value must be >= {ScramMechanism.IterationsMin} for add-scram using {mechanism}"
            );
        if (iterations > ScramMechanism.IterationsMax)
            throw new FormatRefusedException(
                $"The 'iterations' value must be <= {ScramMechanism.IterationsMax} for add-scram using {mechanism}"
            );
        if (parts.Remove("password", out string? password))
        {
            if (salt is null)
                scheduler.FillRandom(salt = new byte[SaltBytes]);
            return ScramKeys.CredentialOf(mechanism, ScramKeys.SaltPassword(mechanism, password, salt, iterations), salt, iterations);
        }

        if (!parts.Remove("saltedpassword", out string? salted))
            throw new FormatRefusedException("You must supply one of 'password' or 'saltedpassword' to add-scram");
        if (salt is null)
            throw new FormatRefusedException("You must supply 'salt' with 'saltedpassword' to add-scram");
        return ScramKeys.CredentialOf(mechanism, Base64(salted, "saltedPassword"), salt, iterations);
    }

    private static byte[] Base64(string text, string name) =>
        JavaBase64.Decode(text) ?? throw new FormatRefusedException($"Failed to decode given {name}");
}
