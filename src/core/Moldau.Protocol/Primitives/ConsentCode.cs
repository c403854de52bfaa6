using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Protocol;

/// <summary>Specifies how a <see cref="ConsentCode"/> is written. Scripts, charts and other releases hold codes, so the forms stay.</summary>
public enum ConsentForm
{
    /// <summary>12 hexadecimal digits, for the plans of restores and mirrors.</summary>
    Plan,

    /// <summary><c>plan-</c> and 16 digits, for the plans of <c>moldau apply</c>. The word keeps YAML from reading a number.</summary>
    Resources,

    /// <summary>8 digits, for the settings with which a node gives up records or metadata at its start.</summary>
    Incident,
}

/// <summary>
/// Creates and checks the codes with which an operator consents to a loss. A code is a hash of the facts that were shown, so one that is
/// left in a script or a file allows nothing else (docs/design/services.md#consent).
/// </summary>
public static class ConsentCode
{
    /// <summary>The option with which every command takes a code.</summary>
    public const string Option = "--consent";

    /// <summary>Returns the code of some facts. They must identify the cluster or node, and not change while a person reads them.</summary>
    public static string Of(ConsentForm form, params IEnumerable<string?> facts)
    {
        byte[] text = Encoding.UTF8.GetBytes(string.Join('\n', facts));
        return form switch
        {
            ConsentForm.Incident => Crc32C.Compute(text).ToString("x8", CultureInfo.InvariantCulture),
            ConsentForm.Resources => $"plan-{Convert.ToHexStringLower(SHA256.HashData(text), 0, 8)}",
            _ => Convert.ToHexStringLower(SHA256.HashData(text), 0, 6),
        };
    }

    /// <summary>Returns whether the operator has given a code. Letter case and surrounding blanks do not matter.</summary>
    public static bool Matches(string? given, string code) => code.Equals(given?.Trim(), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns why a code that does not match is refused, as a clause.</summary>
    public static string ExplainMismatch(string given, string code) =>
        $"the consent '{given}' is not for this plan on this cluster, which has {code}";
}
