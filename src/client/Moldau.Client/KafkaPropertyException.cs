namespace Moldau.Client;

/// <summary>The exception for a property in <see cref="KafkaProperties"/> with an invalid value.</summary>
public sealed class KafkaPropertyException : FormatException
{
    /// <summary>Initializes the exception.</summary>
    /// <param name="name">The name of the property.</param>
    /// <param name="value">The value.</param>
    /// <param name="reason">What is expected instead.</param>
    public KafkaPropertyException(string name, string value, string reason)
        : base($"{name}={value}: {reason}") => (Name, Value, Reason) = (name, value, reason);

    /// <summary>Initializes the exception for a value that is a secret.</summary>
    internal KafkaPropertyException(string name, string reason)
        : base($"{name}: {reason}") => (Name, Value, Reason) = (name, "[hidden]", reason);

    /// <summary>Gets the name of the property.</summary>
    public string Name { get; }

    /// <summary>Gets the value; <c>[hidden]</c> for a secret.</summary>
    public string Value { get; }

    /// <summary>Gets what is expected instead.</summary>
    public string Reason { get; }
}
