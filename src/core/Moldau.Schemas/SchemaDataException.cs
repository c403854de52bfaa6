namespace Moldau.Schemas;

/// <summary>The exception for data that does not match its schema: bytes that cannot be read, or a value that cannot be written.</summary>
public sealed class SchemaDataException : FormatException
{
    /// <summary>Initializes an exception with a message.</summary>
    public SchemaDataException(string message)
        : base(message) { }

    /// <summary>Initializes an exception with a message and its cause.</summary>
    public SchemaDataException(string message, Exception inner)
        : base(message, inner) { }

    internal static Exception Of(string message) => new SchemaDataException(message);
}
