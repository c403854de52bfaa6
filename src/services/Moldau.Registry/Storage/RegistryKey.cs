namespace Moldau.Registry.Storage;

/// <summary>Defines the kinds of records in the topic, with their names there.</summary>
internal enum RegistryKeyType
{
    Schema,
    Config,
    Mode,
    Context,

    /// <summary>The deletion of all versions of a subject up to one.</summary>
    DeleteSubject,

    /// <summary>The end of a subject's deleted versions.</summary>
    ClearSubject,

    /// <summary>The highest id that a context has given out. In the topic it is a <c>NOOP</c>, which other registries skip.</summary>
    LastId,
}

/// <summary>Represents the meaning of a key.</summary>
/// <param name="Type">The kind of the record.</param>
/// <param name="Subject">The full name of the subject, or the name of the context; empty for global settings.</param>
/// <param name="Version">The version of a schema; otherwise 0.</param>
internal readonly record struct RegistryKey(RegistryKeyType Type, string Subject, int Version = 0);
