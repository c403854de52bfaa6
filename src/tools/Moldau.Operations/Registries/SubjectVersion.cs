using System.Text.Json;
using Moldau.Client.Schemas.Registry;
using Moldau.Operations.Formats;
using Moldau.Schemas;

namespace Moldau.Operations.Registries;

/// <summary>Represents a version of a subject.</summary>
/// <param name="Subject">The subject.</param>
/// <param name="Version">The version.</param>
/// <param name="Schema">The schema, with its id.</param>
internal sealed record SubjectVersion(string Subject, int Version, SchemaDocument Schema)
{
    /// <summary>Reads a version from the response of a registry.</summary>
    /// <exception cref="SchemaException">The schema has an unknown language.</exception>
    public static SubjectVersion Read(JsonElement response) =>
        new(response.GetProperty("subject").GetString()!, response.GetProperty("version").GetInt32(), SchemaDocument.Read(response));

    /// <summary>Returns the name of a language for people.</summary>
    public static string NameOf(SchemaType type) => type == SchemaType.Json ? "JSON Schema" : type.ToString();

    /// <summary>Returns the table of versions.</summary>
    public static Listing ListingOf(IEnumerable<SubjectVersion> versions)
    {
        var listing = new Listing(new("Subject", "subject"), new("Version", "version", true), new("Id", "id", true), new("Type", "type"));
        foreach (SubjectVersion version in versions)
            listing.Add(version.Subject, version.Version, version.Schema.Id, NameOf(version.Schema.Type));
        return listing;
    }
}
