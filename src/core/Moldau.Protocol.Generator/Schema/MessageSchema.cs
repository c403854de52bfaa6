namespace Moldau.Protocol.Messages;

/// <summary>The schema of a message. Immutable after parsing and thread-safe.</summary>
public sealed partial class MessageSchema
{
    internal MessageSchema(string kind, string type, string name)
    {
        Kind = kind;
        Type = type;
        Name = name;
    }

    /// <summary>Gets the folder of the schema file: <c>rpc</c>, <c>metadata</c>, <c>group-coordinator</c> and so on.</summary>
    public string Kind { get; }

    /// <summary>
    /// Gets <c>request</c>, <c>response</c>, <c>metadata</c>, <c>coordinator-key</c>, <c>coordinator-value</c>, <c>header</c> or
    /// <c>data</c>.
    /// </summary>
    public string Type { get; }

    /// <summary>Gets the name of the message and of its class.</summary>
    public string Name { get; }

    /// <summary>Gets the API key, or the id of a metadata or coordinator record.</summary>
    public short? Key { get; internal set; }

    /// <summary>Gets the versions of the message; none for a removed API.</summary>
    public VersionRange Versions { get; internal set; }

    /// <summary>Gets the versions with compact encoding and tagged sections.</summary>
    public VersionRange FlexibleVersions { get; internal set; } = VersionRange.None;

    /// <summary>Gets <see cref="FlexibleVersions"/> as written; null for a removed API.</summary>
    public string? FlexibleText { get; internal set; }

    /// <summary>Gets the listeners that serve a request: <c>broker</c>, <c>controller</c>.</summary>
    public IReadOnlyList<string>? Listeners { get; internal set; }

    /// <summary>
    /// Gets whether the highest version is not advertised by default; null if the schema does not specify it, which means no.
    /// </summary>
    public bool? LatestVersionUnstable { get; internal set; }

    /// <summary>Gets the fields in the order of the wire format.</summary>
    public IReadOnlyList<FieldSchema> Fields { get; internal set; } = [];

    /// <summary>Gets all structs in the order of their definition.</summary>
    public IReadOnlyList<StructSchema> Structs { get; internal set; } = [];

    /// <summary>Gets the comment in the schema file.</summary>
    public string? Comment { get; internal set; }

    /// <summary>Gets the message's part of the schema file without comments. Parsing the text gives the same schema.</summary>
    public string Text { get; internal set; } = "";

    /// <summary>Gets the highest version that is advertised by default.</summary>
    public short HighestStableVersion => (short)(LatestVersionUnstable == true ? Versions.Highest - 1 : Versions.Highest);

    /// <summary>Gets Moldau's additions, which only the generator and the manual need. <see cref="Text"/> lacks them.</summary>
    internal List<PrivateField> PrivateFields { get; } = [];

    /// <summary>Gets whether this is no message, but a definition for private fields.</summary>
    internal bool IsPrivate => Type is "payload" or "constants";

    /// <summary>Returns whether <paramref name="version"/> has compact encoding and tagged sections.</summary>
    public bool IsFlexible(short version) => FlexibleVersions.Contains(version);
}
