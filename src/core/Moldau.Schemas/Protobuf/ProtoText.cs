namespace Moldau.Schemas.Protobuf;

/// <summary>Reads a schema in either form in which registries get it: as the text of a .proto file, or as a descriptor in Base64.</summary>
internal static class ProtoText
{
    /// <summary>Returns the types of a file. Those of a descriptor have no options.</summary>
    /// <exception cref="SchemaException">The text is neither.</exception>
    public static ProtoFile Read(string text) => ReadDescriptor(text)?.File ?? ProtoParser.Parse(text);

    /// <summary>
    /// Reads a descriptor; null if the text is none. Every declaration of a .proto file has a character that Base64 lacks.
    /// </summary>
    /// <exception cref="SchemaException">The descriptor exceeds a limit.</exception>
    public static ProtoDescriptorReader? ReadDescriptor(string text)
    {
        ReadOnlySpan<char> content = text.AsSpan().TrimStart('\uFEFF');
        if (!System.Buffers.Text.Base64.IsValid(content))
            return null;
        try
        {
            ProtoDescriptorReader reader = new(Convert.FromBase64String(content.ToString()));
            ProtoFile file = reader.File;
            int declarations = file.Messages.Count + file.Enums.Count + file.Extends.Count + file.Services.Count + file.PublicImports.Count;
            return declarations > 0 || file.Package is not null || file.Syntax is not null ? reader : null;
        }
        catch (SchemaDataException)
        {
            return null;
        }
    }
}
