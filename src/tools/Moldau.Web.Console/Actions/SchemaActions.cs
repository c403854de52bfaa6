using Moldau.Client.Schemas.Registry;
using Moldau.Operations.Registries;
using Moldau.Schemas;

namespace Moldau.Web.Actions;

/// <summary>Registers and deletes schemas, and sets how they are compared. The registry decides what the visitor may.</summary>
internal static class SchemaActions
{
    /// <summary>Registers the next version of a subject, unless the subject has the schema.</summary>
    public static async Task<string> RegisterAsync(PageRequest form)
    {
        using RegistryApi registry = form.Schemas.OpenToChange(form.Cluster.Timeout);
        SubjectVersion registered = await registry.RegisterAsync(form.Required("subject"), SchemaOf(form));
        return $"{AddressOf(registered.Subject)}&version={registered.Version}";
    }

    /// <summary>Sets the compatibility level of a subject. Without one it gets that of the registry again.</summary>
    public static async Task<string> SetLevelAsync(PageRequest form)
    {
        string subject = form.Required("subject"),
            level = form["level"];
        if (level.Length > 0 && !CompatibilityNames.All.Contains(level))
            throw new PageException(400, $"level has to be one of {string.Join(", ", CompatibilityNames.All)}, not '{level}'.");
        using RegistryApi registry = form.Schemas.OpenToChange(form.Cluster.Timeout);
        if (level.Length > 0 || (await registry.LevelAsync(subject)).IsOwn)
            await registry.SetLevelAsync(subject, level.Length == 0 ? null : level.ToUpperInvariant());
        return AddressOf(subject);
    }

    /// <summary>Deletes a version or a subject softly, so that their records can still be read.</summary>
    public static async Task<string> DeleteAsync(PageRequest form)
    {
        string subject = form.Confirmed("subject", "the name of the subject", "delete from it");
        using RegistryApi registry = form.Schemas.OpenToChange(form.Cluster.Timeout);
        await registry.DeleteAsync(subject, form.Number("version") is { } version ? $"{version}" : null, isPermanent: false);
        return $"schemas?q={Uri.EscapeDataString(subject)}";
    }

    /// <summary>Returns the schema in the fields of <see cref="Pages.SchemaEditor"/>.</summary>
    public static SchemaDocument SchemaOf(PageRequest form) =>
        new(
            form.Required("type") switch
            {
                nameof(SchemaType.Avro) => SchemaType.Avro,
                nameof(SchemaType.Json) => SchemaType.Json,
                nameof(SchemaType.Protobuf) => SchemaType.Protobuf,
                var other => throw new PageException(400, $"type has to be Avro, Json or Protobuf, not '{other}'."),
            },
            form.Required("schema"),
            [
                .. form["references"]
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    .Select(static line => SchemaText.ParseReference("Uses", line)),
            ]
        );

    private static string AddressOf(string subject) => $"schema?subject={Uri.EscapeDataString(subject)}";
}
