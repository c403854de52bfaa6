using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Protocol;

/// <summary>
/// Creates and checks the codes with which an operator consents to a loss. A code is a hash of the facts that were shown, so one that is
/// left in a script or a file allows nothing else (docs/design/services.md#consent).
/// </summary>
public static class ConsentCode
{
    /// <summary>The option with which every command takes a code.</summary>
    public const string Option = "--consent";

    /// <summary>Returns the code of some facts. They must identify the cluster or node, and not change while a person reads them.</summary>
    /// <remarks>The word at its start keeps YAML from reading a number.</remarks>
    public static string Of(params IEnumerable<string?> facts) => $"plan-{Convert.ToHexStringLower(SHA256.HashData(BytesOf(facts)), 0, 8)}";

    /// <summary>
    /// Returns the code for a setting with which a node gives up records or metadata at its start. It has 8 digits, because the marks of
    /// held replicas store it in this form.
    /// </summary>
    public static string OfIncident(params IEnumerable<string?> facts) =>
        Crc32C.Compute(BytesOf(facts)).ToString("x8", CultureInfo.InvariantCulture);

    /// <summary>Returns whether the operator has given a code. Letter case and surrounding blanks do not matter.</summary>
    public static bool Matches(string? given, string code) => code.Equals(given?.Trim(), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns why a code that does not match is refused, as a clause.</summary>
    public static string ExplainMismatch(string given, string code) =>
        $"the consent '{given}' is not for this plan on this cluster, which has {code}";

    private static byte[] BytesOf(IEnumerable<string?> facts) => Encoding.UTF8.GetBytes(string.Join('\n', facts));
}
