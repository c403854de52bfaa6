using Moldau.Client.Producing;

namespace Moldau.Commands.Records;

/// <summary>Converts input lines to records.</summary>
internal interface ILineParser
{
    /// <summary>Parses a line.</summary>
    /// <exception cref="InvalidLineException">The line is malformed.</exception>
    ProducerRecord Parse(ReadOnlyMemory<byte> line);
}

/// <summary>Thrown for a malformed input line. The message completes "line N: ".</summary>
internal sealed class InvalidLineException(string message) : Exception(message);
