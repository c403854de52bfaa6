namespace Moldau.Coordinators.Patterns;

/// <summary>Ends the parsing of an invalid pattern. <see cref="RegularExpression.Parse"/> catches it.</summary>
internal sealed class PatternException(string message) : Exception(message);
