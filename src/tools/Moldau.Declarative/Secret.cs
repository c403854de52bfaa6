using System.Text;
using System.Text.Json.Nodes;
using Moldau.Declarative.Yaml;
using Moldau.Protocol.Batches;

namespace Moldau.Declarative;

/// <summary>Represents a reference to a secret in an environment variable or a file. It is read only when a change needs it.</summary>
internal sealed record Secret(Place Place, string? Variable, string? File)
{
    // The file may be a pipe, and a plan may be made twice.
    private string? revealed;

    /// <summary>Reads <c>{env: NAME}</c> or <c>{file: PATH}</c>.</summary>
    /// <exception cref="ResourceException">The value is not a reference.</exception>
    public static Secret Read(YamlValue value)
    {
        if (value.Entries is not [_])
            throw value.Place.Error("a secret must not be in the file: write {env: VARIABLE} or {file: PATH}");
        YamlFields fields = value.AsFields("env", "file");
        return fields["env"] is { } variable
            ? new Secret(value.Place, variable.AsName(), null)
            : new Secret(value.Place, null, ResourceFiles.PathOf(fields.Require("file")));
    }

    /// <summary>Returns the reference that an export has in place of a secret. Different names get different variables.</summary>
    public static JsonObject Placeholder(string prefix, string name)
    {
        string letters = string.Concat(name.Select(static c => char.IsAsciiLetterOrDigit(c) ? char.ToUpperInvariant(c) : '_'));
        bool isUnique = name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');
        return new JsonObject { ["env"] = $"{prefix}_{letters}{(isUnique ? "" : $"_{Crc32C.Compute(Encoding.UTF8.GetBytes(name)):X8}")}" };
    }

    /// <summary>Gets whether the variable or the file exists.</summary>
    public bool Exists => File is null ? Environment.GetEnvironmentVariable(Variable!) is { Length: > 0 } : Path.Exists(File);

    /// <summary>Returns the secret, without the line end that editors add to a file.</summary>
    /// <exception cref="ResourceException">It is missing or empty.</exception>
    public string Reveal() =>
        revealed ??= (File is null ? Environment.GetEnvironmentVariable(Variable!) : TextFile.Read(File, Place).TrimEnd('\r', '\n'))
            is { Length: > 0 } secret
            ? secret
            : throw Place.Error(File is null ? $"the environment variable {Variable} is not set" : $"{File} is empty");

    /// <inheritdoc/>
    public override string ToString() => File is null ? $"{{env: {Variable}}}" : $"{{file: {File}}}";
}
