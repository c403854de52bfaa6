using Moldau.Schemas.Compatibility;
using Moldau.Schemas.Tags;

namespace Moldau.Schemas.Protobuf;

/// <summary>Represents a .proto file with those that it imports.</summary>
public sealed class ParsedProtoSchema : ParsedSchema
{
    private readonly List<ProtoFile> imports;

    // What the schema was read from: a descriptor in Base64, or else a file.
    private readonly string? descriptor;
    private readonly ProtoFile source;
    private readonly bool isNormal;
    private string? reducedText;

    internal ParsedProtoSchema(string text, IReadOnlyList<ReferencedSchema> references, bool isNew)
    {
        ProtoDescriptorReader? reader = ProtoText.ReadDescriptor(text);
        File = reader?.File ?? ProtoParser.Parse(text);
        (imports, List<string> unknownImports) = ProtoImports.Collect(File, references);
        if (reader is not null)
        {
            descriptor = text;
            ProtoDescriptorSyntax.Rewrite(File, ReadOptions(reader));
            // The parser checks it as any other file, so that no text is stored that cannot be read again.
            File = ProtoParser.Parse(ProtoPrinter.Print(File));
        }

        source = File;
        Types = new ProtoTypeTable(File, imports) { UnknownImports = unknownImports };
        Text = ProtoPrinter.Print(File);
        // The normal form needs all types, but no option. So an unknown import is accepted if only options use it, as by Confluent.
        if (isNew)
            ProtoPrinter.Print(File, Types);
    }

    private ParsedProtoSchema(ParsedProtoSchema other)
    {
        (imports, descriptor, source, isNormal) = (other.imports, other.descriptor, other.source, true);
        Types = other.Types;
        Text = ProtoPrinter.Print(other.File, Types);
        File = ProtoParser.Parse(Text);
    }

    /// <inheritdoc/>
    public override SchemaType Type => SchemaType.Protobuf;

    /// <inheritdoc/>
    public override string Text { get; }

    /// <inheritdoc/>
    public override string? Name =>
        (File.Messages.FirstOrDefault()?.Name ?? File.Enums.FirstOrDefault()?.Name) is { } name
            ? ProtoTypeTable.Join(Types.Package, name)
            : null;

    /// <summary>
    /// Gets the text that the first releases of Moldau made of this schema. It lacks, for example, the services and custom options of a
    /// descriptor. If a look-up does not find <see cref="Text"/>, the registry may have this one.
    /// </summary>
    public string ReducedText => reducedText ??= PrintReduced();

    internal ProtoFile File { get; }

    internal ProtoTypeTable Types { get; }

    /// <inheritdoc/>
    public override string ChangeTags(IReadOnlyCollection<SchemaTags> added, IReadOnlyCollection<SchemaTags> removed)
    {
        ProtoFile changed = ProtoParser.Parse(Text);
        foreach (SchemaTags tags in added)
            ProtoTags.Change(changed, tags, isAdded: true);
        foreach (SchemaTags tags in removed)
            ProtoTags.Change(changed, tags, isAdded: false);
        return ProtoPrinter.Print(changed);
    }

    /// <inheritdoc/>
    public override ParsedSchema Normalize() => new ParsedProtoSchema(this);

    /// <inheritdoc/>
    public override IReadOnlyList<SchemaDifference> FindDifferences(ParsedSchema writer)
    {
        var old = (ParsedProtoSchema)writer;
        return new ProtoComparison(old.Types, Types).Compare(old.File, File);
    }

    /// <summary>Returns the file as a <c>FileDescriptorProto</c>.</summary>
    /// <exception cref="SchemaException">The descriptor is too large.</exception>
    public byte[] ToDescriptor() => new ProtoDescriptorWriter(File, Types).Write();

    /// <summary>Returns the full name of a message.</summary>
    /// <param name="indexes">The position of the message in the file, or in the message around it, from the outside inwards.</param>
    /// <exception cref="SchemaDataException">There is no such message.</exception>
    public string FindMessage(IReadOnlyList<int> indexes)
    {
        string name = Types.Package;
        List<ProtoMessage> messages = File.Messages;
        foreach (int index in indexes)
        {
            if (index < 0 || index >= messages.Count)
                throw new SchemaDataException($"the schema has no message at the position {string.Join('.', indexes)}");
            name = ProtoTypeTable.Join(name, messages[index].Name);
            messages = messages[index].Messages;
        }

        return name;
    }

    /// <summary>Returns the position of a message in the file, or in the message around it, from the outside inwards.</summary>
    /// <param name="fullName">The name with the package and the messages around it.</param>
    /// <exception cref="SchemaDataException">There is no such message.</exception>
    public IReadOnlyList<int> FindIndexes(string fullName)
    {
        string local =
            Types.Package.Length > 0 && fullName.StartsWith(Types.Package + ".", StringComparison.Ordinal)
                ? fullName[(Types.Package.Length + 1)..]
                : fullName;
        List<int> indexes = [];
        List<ProtoMessage> messages = File.Messages;
        foreach (string name in local.Split('.'))
        {
            int index = messages.FindIndex(message => message.Name == name);
            if (index < 0)
                throw new SchemaDataException($"the schema has no message '{fullName}'");
            indexes.Add(index);
            messages = messages[index].Messages;
        }

        return indexes;
    }

    private ProtoTypeTable ReadOptions(ProtoDescriptorReader reader)
    {
        ProtoTypeTable types = new(reader.File, imports);
        reader.ReadOptions(types);
        return types;
    }

    private string PrintReduced()
    {
        (ProtoFile file, ProtoTypeTable types) = (source, Types);
        if (descriptor is not null && ProtoText.ReadDescriptor(descriptor) is { } reader)
        {
            (file, types) = (reader.File, ReadOptions(reader));
            ProtoReducedForm.ReduceDescriptor(file);
        }

        return ProtoPrinter.Print(file, isNormal ? types : null, isReduced: true);
    }
}
