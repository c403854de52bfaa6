namespace Moldau.Protocol.Messages;

/// <summary>The part of a schema that only the protocol assembly needs: the byte layouts.</summary>
public sealed partial class MessageSchema
{
    private WireLayout?[]? layouts;

    /// <summary>Parses the schema text that the generator embeds in each message class.</summary>
    internal static MessageSchema Parse(string kind, string text) => SchemaParser.Parse(kind, text)[0];

    /// <summary>Returns the byte layout at a version. If two threads create it at the same time, either result can be used.</summary>
    internal WireLayout Layout(short version)
    {
        if (!Versions.Contains(version))
            throw MessageErrors.NoVersion(this, version);
        layouts ??= new WireLayout?[Versions.Highest - Versions.Lowest + 1];
        return layouts[version - Versions.Lowest] ??= WireLayout.Of(Fields, version, IsFlexible(version));
    }
}
