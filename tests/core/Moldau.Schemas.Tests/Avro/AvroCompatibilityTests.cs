using Moldau.Schemas.Compatibility;

namespace Moldau.Schemas.Tests.Avro;

/// <summary>The messages are those of Confluent's registry, which its users search for.</summary>
public sealed class AvroCompatibilityTests
{
    private const string One = """{"type":"record","name":"R","fields":[{"name":"a","type":"string"}]}""";
    private const string WithDefault =
        """{"type":"record","name":"R","fields":[{"name":"a","type":"string"},{"name":"b","type":"string","default":""}]}""";
    private const string WithoutDefault =
        """{"type":"record","name":"R","fields":[{"name":"a","type":"string"},{"name":"b","type":"string"}]}""";

    [Theory]
    [InlineData(CompatibilityLevel.None, false, false)]
    [InlineData(CompatibilityLevel.Backward, true, false)]
    [InlineData(CompatibilityLevel.Forward, false, true)]
    [InlineData(CompatibilityLevel.Full, true, true)]
    public void A_level_decides_who_must_read_whose_data(CompatibilityLevel level, bool refusesNewField, bool refusesRemovedField)
    {
        Assert.Equal(refusesNewField, Problems(level, WithoutDefault, One).Count > 0);
        Assert.Equal(refusesRemovedField, Problems(level, One, WithoutDefault).Count > 0);
        Assert.Empty(Problems(level, WithDefault, One));
    }

    [Theory]
    [InlineData(CompatibilityLevel.Backward, CompatibilityLevel.BackwardTransitive)]
    [InlineData(CompatibilityLevel.Full, CompatibilityLevel.FullTransitive)]
    public void Transitive_levels_compare_all_versions(CompatibilityLevel latest, CompatibilityLevel all)
    {
        Assert.Empty(Problems(latest, WithoutDefault, One, WithDefault));
        Assert.Contains("{oldSchemaVersion: 1}", Problems(all, WithoutDefault, One, WithDefault));
    }

    [Fact]
    public void Forward_transitive_compares_all_versions()
    {
        Assert.Empty(Problems(CompatibilityLevel.Forward, One, WithoutDefault, One));
        Assert.NotEmpty(Problems(CompatibilityLevel.ForwardTransitive, One, WithoutDefault, One));
    }

    [Fact]
    public void The_problems_name_the_old_schema() =>
        Assert.Equal(
            [
                "{errorType:'READER_FIELD_MISSING_DEFAULT_VALUE', description:'The field 'b' at path '/fields/1' in the new schema has no default value and is missing in the old schema', additionalInfo:'b'}",
                "{oldSchemaVersion: 1}",
                $"{{oldSchema: '{One}'}}",
            ],
            Problems(CompatibilityLevel.Backward, WithoutDefault, One)
        );

    [Theory]
    [InlineData(
        "\"int\"",
        "\"string\"",
        "{errorType:'TYPE_MISMATCH', description:'The type (path '/') of a field in the new schema does not match with the old schema', additionalInfo:'reader type: INT not compatible with writer type: STRING'}"
    )]
    [InlineData(
        """{"type":"array","items":{"type":"fixed","name":"F","size":1}}""",
        """{"type":"array","items":{"type":"fixed","name":"F","size":2}}""",
        "{errorType:'FIXED_SIZE_MISMATCH', description:'The size of FIXED type field at path '/items/size' in the new schema does not match with the old schema', additionalInfo:'expected: 2, found: 1'}"
    )]
    [InlineData(
        """{"type":"enum","name":"E","symbols":["A"]}""",
        """{"type":"enum","name":"E","symbols":["C","A","B"]}""",
        "{errorType:'MISSING_ENUM_SYMBOLS', description:'The new schema is missing enum symbols '[B, C]' at path '/symbols' in the old schema', additionalInfo:'[B, C]'}"
    )]
    [InlineData(
        """{"type":"fixed","name":"F","size":1}""",
        """{"type":"fixed","name":"a.G","size":1}""",
        "{errorType:'NAME_MISMATCH', description:'The name of the schema has changed (path '/name')', additionalInfo:'expected: a.G'}"
    )]
    [InlineData(
        """["null","int"]""",
        """["null","string"]""",
        "{errorType:'MISSING_UNION_BRANCH', description:'The new schema is missing a type inside a union field at path '/1' in the old schema', additionalInfo:'reader union lacking writer type: STRING'}"
    )]
    public void Each_kind_of_difference_has_its_message(string candidate, string old, string message) =>
        Assert.Equal(message, Problems(CompatibilityLevel.Backward, candidate, old)[0]);

    [Fact]
    public void A_difference_in_a_recursive_type_is_found_wherever_the_type_is_used()
    {
        // The second field refers to a pair that was in progress when the first one was compared.
        const string Old =
            """{"type":"record","name":"A","fields":[{"name":"b","type":{"type":"record","name":"B","fields":[{"name":"a","type":["null","A"]}]}},{"name":"x","type":"int"}]}""";
        string changed = Old.Replace("\"int\"", "\"string\"");
        string old = $"""["null",{Old},{"\"B\""}]""";
        Assert.Equal(4, Problems(CompatibilityLevel.Backward, $"""["null",{changed},{"\"B\""}]""", old).Count);
    }

    private static IReadOnlyList<string> Problems(CompatibilityLevel level, string candidate, params string[] versions) =>
        CompatibilityCheck.FindProblems(
            level,
            ParsedSchema.Parse(SchemaType.Avro, candidate),
            [.. versions.Select(static (text, index) => new SchemaVersion(index + 1, ParsedSchema.Parse(SchemaType.Avro, text)))]
        );
}
