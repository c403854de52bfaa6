using Moldau.Protocol;

namespace Moldau.Client.Schemas;

/// <summary>
/// The exception for a schema with a rule that the serializers do not execute, such as the encryption of a field. To write or read records
/// without the rule, name it in <see cref="SchemaRegistryOptions.WaivedRules"/>.
/// </summary>
public sealed class DataContractException : KafkaException
{
    internal DataContractException(IReadOnlyList<string> rules, string message, Exception? inner = null)
        : base(ErrorCode.InvalidConfig, message, inner) => Rules = rules;

    /// <summary>Gets the names of the rules.</summary>
    public IReadOnlyList<string> Rules { get; }

    // It concerns all records with the schema, which must not be skipped or become dead letters.
    internal override KafkaException AsFailureOfService(string place) => new DataContractException(Rules, $"{place}: {Message}", this);
}
