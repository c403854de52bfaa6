namespace Moldau.Hosting;

/// <summary>
/// The exception that is thrown when the options or the data of a <see cref="KafkaServer"/> do not allow a start. The message says what to
/// do.
/// </summary>
public sealed class KafkaServerException(string message, Exception? inner = null) : Exception(message, inner);
