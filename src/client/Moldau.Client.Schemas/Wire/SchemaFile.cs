using Moldau.Client.Serialization;
using Moldau.Schemas;

namespace Moldau.Client.Schemas.Wire;

/// <summary>Represents the text of a writer's schema, with the files that it imports.</summary>
/// <param name="Name">The name of the type for the subject, or that under which the file is imported.</param>
internal sealed record SchemaFile(SchemaType Language, string? Name, string Text, SchemaFile[] Imports)
{
    public static SchemaFile Read(BinaryReader reader) =>
        new(
            (SchemaType)reader.ReadByte(),
            reader.ReadString() is { Length: > 0 } name ? name : null,
            reader.ReadString(),
            [.. Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => Read(reader))]
        );

    public void Write(BinaryWriter writer)
    {
        writer.Write((byte)Language);
        writer.Write(Name ?? "");
        writer.Write(Text);
        writer.Write7BitEncodedInt(Imports.Length);
        foreach (SchemaFile import in Imports)
            import.Write(writer);
    }

    public ParsedSchema Parse() =>
        ParsedSchema.Parse(
            Language,
            Text,
            [.. AllImports().DistinctBy(static file => file.Name).Select(static file => new ReferencedSchema(file.Name!, file.Text))]
        );

    /// <summary>Returns the schema with which values are written. Registers it and its imports, or looks them up, as the options say.</summary>
    /// <param name="schema">This file, parsed.</param>
    /// <param name="needsStored">Whether values are written by the form in which the registry has stored the schema.</param>
    /// <exception cref="DataContractException">The schema has a rule that is neither executed nor waived.</exception>
    public async Task<RegisteredSchema> ResolveAsync(
        SchemaRegistryClient registry,
        ParsedSchema schema,
        SerializationContext context,
        bool needsStored,
        CancellationToken cancellation
    )
    {
        string subject = registry.Options.Naming.SubjectOf(context, Name);
        if (registry.Options.UseLatestVersion)
        {
            RegisteredSchema latest = await registry.GetLatestAsync(subject, cancellation);
            latest.Contract.Check(new SchemaIdentifier(latest.Id, default), writes: true, registry.Options);
            return latest;
        }

        List<SchemaReference> references = await FindReferencesAsync(registry, cancellation);
        int id = registry.Options.AutoRegister
            ? await registry.RegisterAsync(subject, schema, references, cancellation)
            : await registry.FindIdAsync(subject, schema, references, cancellation);
        // Also after a registration: a new version inherits the rules of its subject.
        await registry.CheckRulesAsync(new SchemaIdentifier(id, default), writes: true, cancellation);
        return needsStored ? await registry.GetAsync(id, cancellation) : new RegisteredSchema(id, schema, references);
    }

    private IEnumerable<SchemaFile> AllImports() => Imports.SelectMany(static import => import.AllImports().Append(import));

    private async Task<List<SchemaReference>> FindReferencesAsync(SchemaRegistryClient registry, CancellationToken cancellation)
    {
        List<SchemaReference> references = [];
        foreach (SchemaFile import in Imports)
        {
            List<SchemaReference> inner = await import.FindReferencesAsync(registry, cancellation);
            references.Add(
                registry.Options.AutoRegister
                    ? await registry.RegisterReferenceAsync(import.Name!, import.Parse(), inner, cancellation)
                    : await registry.FindReferenceAsync(import.Name!, import.Parse(), inner, cancellation)
            );
        }

        return references;
    }
}
