namespace Moldau.Schemas;

/// <summary>The exception for a schema that cannot be used. The message says what is wrong, and where.</summary>
public sealed class SchemaException : FormatException
{
    /// <summary>Initializes an exception with a message.</summary>
    public SchemaException(string message)
        : base(message) { }

    /// <summary>Initializes an exception with a message and its cause.</summary>
    public SchemaException(string message, Exception inner)
        : base(message, inner) { }
}
