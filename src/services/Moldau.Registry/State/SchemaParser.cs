using System.Security.Cryptography;
using System.Text;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Registry.State;

/// <summary>Represents a parsed schema.</summary>
/// <param name="Schema">The schema.</param>
/// <param name="Size">The number of its characters, with the schemas that it uses. Work on it is counted by this number.</param>
internal sealed record SizedSchema(ParsedSchema Schema, long Size);

/// <summary>Parses the schemas that a request needs, each once, within its permissions and its budget of work.</summary>
/// <remarks>All methods throw <see cref="RegistryException"/> if a schema is invalid, or uses others that the sender may not read.</remarks>
internal sealed class SchemaParser(RequestScope scope, ParsedSchemaCache cache)
{
    /// <summary>Returns a version that is in the registry.</summary>
    public SizedSchema Parse(SchemaEntry entry)
    {
        List<UsedVersion> used = Resolve(entry.Subject, entry.Content, isNew: false);
        long size = SizeOf(entry.Content, used);
        // Also if it is in the cache: the caller works on it.
        scope.Budget.Spend(size);
        return new SizedSchema(cache.Get(entry, size, () => Parse(entry.Content, used, isStrict: false)), size);
    }

    /// <summary>Returns a schema of a request, without the checks for new ones.</summary>
    /// <param name="isNormal">Whether to return its normal form.</param>
    public SizedSchema Parse(SubjectName subject, SchemaContent content, bool isNormal = false)
    {
        SizedSchema parsed = Parse(subject, content, isNew: false, isStrict: false);
        return isNormal ? Normalize(parsed) : parsed;
    }

    /// <summary>Returns a schema that is to be registered.</summary>
    public SizedSchema ParseNew(SubjectName subject, SchemaContent content, SettingTable config)
    {
        // As in Confluent's registry, the setting concerns deleted references, and the namespaces and defaults of Avro.
        bool isValidated = !config.IsFalse("validateNewSchemas");
        return Parse(subject, content, isValidated, isStrict: isValidated || content.Type != SchemaType.Avro);
    }

    /// <summary>Returns a schema in its normal form.</summary>
    public SizedSchema Normalize(SizedSchema parsed) =>
        scope.Once(("normal", parsed), parsed.Size, () => parsed with { Schema = parsed.Schema.Normalize() });

    /// <summary>Returns a text that is the same for schemas that differ only in an order, or by references that are written out.</summary>
    public string FingerprintOf(SizedSchema parsed) => scope.Once(("fingerprint", parsed), parsed.Size, () => FingerprintOf(parsed.Schema));

    /// <summary>Returns the fingerprint of a version; empty if it cannot be parsed, so that it does not keep others from being registered.</summary>
    public string FingerprintOf(SchemaEntry entry)
    {
        try
        {
            // The cache may have it from another sender.
            if (scope.HasPermissions)
                _ = Resolve(entry.Subject, entry.Content, isNew: false);
            return cache.FingerprintOf(entry, stored => FingerprintOf(Parse(stored).Schema));
        }
        catch (Exception error) when (error is SchemaException or RegistryException { IsInvalidSchema: true })
        {
            return "";
        }
    }

    private static string FingerprintOf(ParsedSchema schema)
    {
        string text = schema switch
        {
            ParsedAvroSchema avro => AvroPrinter.Print(avro.Schema, isNormal: true),
            { Type: SchemaType.Json } => schema.Normalize().Text,
            _ => schema.Text,
        };
        return Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    private SizedSchema Parse(SubjectName subject, SchemaContent content, bool isNew, bool isStrict)
    {
        List<UsedVersion> used = Resolve(subject, content, isNew);
        long size = SizeOf(content, used);
        string parts = string.Join(',', used.Select(static each => $"{each.Entry.Content.Guid} {each.Name}"));
        return scope.Once(("parse", content.Type, content.Text, parts, isStrict), size, () =>
            new SizedSchema(Parse(content, used, isStrict), size)
        );
    }

    private static ParsedSchema Parse(SchemaContent content, List<UsedVersion> used, bool isStrict)
    {
        if (content.Type is not { } type)
            throw RegistryException.InvalidSchema($"Invalid schema type {content.TypeName}. Valid types are AVRO, JSON and PROTOBUF");
        try
        {
            ReferencedSchema[] references = [.. used.Select(static each => new ReferencedSchema(each.Name, each.Entry.Content.Text))];
            return ParsedSchema.Parse(type, content.Text, references, isStrict);
        }
        catch (SchemaException error)
        {
            throw Invalid(content, error);
        }
    }

    // A parsed schema shows all that it uses, also indirectly: when it is written out, and in the differences from others.
    private List<UsedVersion> Resolve(SubjectName subject, SchemaContent content, bool isNew)
    {
        try
        {
            List<UsedVersion> used = new ReferenceResolver(scope.State, scope.Budget, isNew).Resolve(subject, content);
            scope.Check(RegistryOperation.Read, used.Select(static each => each.Entry.Subject));
            return used;
        }
        catch (SchemaException error)
        {
            throw Invalid(content, error);
        }
    }

    private static long SizeOf(SchemaContent content, List<UsedVersion> used) =>
        content.Text.Length + used.Sum(static each => (long)each.Entry.Content.Text.Length);

    private static RegistryException Invalid(SchemaContent content, SchemaException error) =>
        RegistryException.InvalidSchema($"Invalid schema of type {content.TypeName}, details: {error.Message}");
}
