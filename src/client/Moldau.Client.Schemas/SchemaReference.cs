namespace Moldau.Client.Schemas;

/// <summary>Represents a registered schema that another one uses.</summary>
/// <param name="Name">The name by which the other schema refers to it: a type in Avro, a URI in JSON Schema, an imported file in Protobuf.</param>
/// <param name="Subject">Its subject.</param>
/// <param name="Version">Its version; -1 for the latest one.</param>
public readonly record struct SchemaReference(string Name, string Subject, int Version);
