using System.Runtime.CompilerServices;

namespace Moldau.Schemas;

/// <summary>Bounds what schemas and data of strangers can cost. docs/integrations/schema-registry.md lists these limits for users.</summary>
internal static class SchemaLimits
{
    /// <summary>Nested objects and arrays in the text of a schema, or in JSON data. Jackson, which other registries use, has the same limit.</summary>
    public const int JsonDepthMax = 1000;

    /// <summary>Nested values in record data, for example the length of a linked list.</summary>
    public const int DataDepthMax = 500;

    /// <summary>Nested messages in a .proto file, and nested values in its options, as in protoc.</summary>
    public const int ProtoDepthMax = 32;

    /// <summary>Parts of a Protobuf package, as in protoc. A name is searched in each of them.</summary>
    public const int PackagePartsMax = 101;

    /// <summary>Characters of the full name of a type, or of the address of a JSON schema. All names below it repeat them.</summary>
    public const int NameCharsMax = 1024;

    /// <summary>Characters of all full names of a schema together, and of a .proto file as it is printed.</summary>
    public const int ExpandedCharsMax = 16 * 1024 * 1024;

    /// <summary>
    /// Steps of one comparison, or of the check of a schema's defaults. A field, a symbol or a character of a pattern is a step.
    /// </summary>
    public const int ComparisonStepsMax = 10_000_000;

    /// <summary>Steps that a pair of types counts for: its result is kept until the comparison ends.</summary>
    public const int PairSteps = 10;

    /// <summary>Differences that one comparison reports.</summary>
    public const int DifferencesMax = 100;

    /// <summary>Bytes of a decimal that is shown as a number, and digits after its point. The conversion takes quadratic time.</summary>
    public const int DecimalBytesMax = 1024;

    /// <summary>Bytes of the text that a value becomes, unless a decoder has another limit.</summary>
    public const int TextBytesMax = 256 * 1024 * 1024;

    /// <summary>Steps that the check of a produced batch may take whatever its size. An Avro value or a byte of JSON that is read is a step.</summary>
    public const int BatchStepsMin = 1_000_000;

    /// <summary>Steps that each byte of the batch adds. JSON is read again for each level around it, and for each branch of <c>oneOf</c>.</summary>
    public const int StepsPerCheckedByte = 100;

    /// <summary>
    /// Returns how many values Avro data may contain. Values can take no bytes, such as null, so that a few bytes can announce billions of
    /// them. A number in a record in an array counts as three.
    /// </summary>
    public static long ValuesMax(int bytes) => Math.Min(10_000 + (16L * bytes), 1_000_000 + (4L * bytes));

    /// <summary>Returns how large the defaults may be that a reader's schema adds to Avro data, in steps.</summary>
    public static long DefaultStepsMax(int bytes) => 1_000_000 + (4L * bytes);

    /// <summary>Returns how many bytes of JSON data may become. Each value brings its name, and absent fields bring defaults.</summary>
    public static long JsonBytesMax(int bytes) => (256 * 1024) + (1024L * bytes);

    /// <summary>Returns how many steps it may take to read JSON as Avro: defaults add values, and unions are tried type by type.</summary>
    public static long EncodingStepsMax(int chars) => 100_000 + (64L * chars);

    /// <summary>
    /// Returns how many characters of a JSON schema may be read. A part is read again for each reference to a part around it.
    /// </summary>
    public static long RereadCharsMax(long chars) => (4 * 1024 * 1024) + (32 * chars);

    /// <summary>Returns a full name if it is within the limit.</summary>
    /// <exception cref="SchemaException">The name is too long.</exception>
    public static string CheckName(string name) =>
        name.Length <= NameCharsMax
            ? name
            : throw new SchemaException($"the full name '{name[..40]}…' has more than {NameCharsMax} characters: use a shorter one");

    /// <summary>Throws if a schema is nested so deeply that the stack would overflow, which would end the process.</summary>
    public static void CheckStack()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new SchemaException("the schema is nested too deeply");
    }
}
