using Moldau.Schemas.Compatibility;

namespace Moldau.Schemas.Json;

/// <summary>Writes the messages for differences, which are those of Confluent's registry.</summary>
internal static class JsonDifference
{
    public static SchemaDifference Create(string kind, string path) =>
        new(kind, path, (reader, writer) => $"{{errorType:\"{kind}\", description:\"{Describe(kind, path, reader, writer)}'}}");

    private static string Describe(string kind, string path, string reader, string writer) =>
        kind switch
        {
            "PATTERN_CHANGED" or "MULTIPLE_OF_CHANGED" or "DEPENDENCY_ARRAY_CHANGED" =>
                $"The value at path '{path}' is different between the {reader} and {writer} schema",
            "TYPE_CHANGED" or "TYPE_NARROWED" or "COMBINED_TYPE_CHANGED" or "COMBINED_TYPE_SUBSCHEMAS_CHANGED" or "ENUM_ARRAY_CHANGED" =>
                $"A type at path '{path}' is different between the {reader} schema and the {writer} schema",
            "DEPENDENCY_ARRAY_EXTENDED" or "PRODUCT_TYPE_EXTENDED" or "NOT_TYPE_EXTENDED" =>
                $"An array or combined type at path '{path}' has more elements in the {reader} schema than the {writer} schema",
            "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL" =>
                $"The {reader} schema has an unopen content model and has a required property at path '{path}' which is missing in the {writer} schema",
            "SCHEMA_ADDED" => "",
            _ when kind.EndsWith("_NARROWED", StringComparison.Ordinal) =>
                $"An array or combined type at path '{path}' has fewer elements in the {reader} schema than the {writer} schema",
            _ when kind.EndsWith("_INCREASED", StringComparison.Ordinal) || kind == "MULTIPLE_OF_EXPANDED" =>
                $"The value at path '{path}' in the {reader} schema is more than its value in the {writer} schema",
            _ when kind.EndsWith("_DECREASED", StringComparison.Ordinal) =>
                $"The value at path '{path}' in the {reader} schema is less than its value in the {writer} schema",
            _ when kind.EndsWith("ADDED_TO_OPEN_CONTENT_MODEL", StringComparison.Ordinal) =>
                $"The {reader} schema has an open content model and has a property or item at path '{path}' which is missing in the {writer} schema",
            _ when kind.EndsWith("REMOVED_FROM_CLOSED_CONTENT_MODEL", StringComparison.Ordinal) =>
                $"The {reader} has a closed content model and is missing a property or item present at path '{path}' in the {writer} schema",
            _ when kind.EndsWith("REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", StringComparison.Ordinal) =>
                $"A property or item is missing in the {reader} schema but present at path '{path}' in the {writer} schema and is not covered by its partially open content model",
            _ when kind.EndsWith("ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", StringComparison.Ordinal) =>
                $"The {reader} schema has a property or item at path '{path}' which is missing in the {writer} schema and is not covered by its partially open content model",
            _ => $"The keyword at path '{path}' in the {reader} schema is not present in the {writer} schema",
        };
}
