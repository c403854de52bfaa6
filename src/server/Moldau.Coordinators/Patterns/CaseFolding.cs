using System.Text;

namespace Moldau.Coordinators.Patterns;

/// <summary>Knows which characters differ only in case, by Unicode's simple case folding: 'k', 'K' and the Kelvin sign, for example.</summary>
internal static class CaseFolding
{
    /// <summary>No character from here on has a case.</summary>
    private const int End = 0x1F000;

    private static readonly int[][] Groups = FindGroups();

    /// <summary>The characters that have variants, in ascending order, and beside each the index of its group.</summary>
    private static readonly (int Character, int Group)[] Cased =
    [
        .. Groups.SelectMany((group, index) => group.Select(character => (character, index))).Order(),
    ];

    /// <summary>Returns all variants of the characters in a range, themselves included, as ranges of one.</summary>
    public static IEnumerable<(int First, int Last)> Variants(int first, int last)
    {
        int index = Array.BinarySearch(Cased, (first, 0));
        for (index = index < 0 ? ~index : index; index < Cased.Length && Cased[index].Character <= last; index++)
        {
            foreach (int variant in Groups[Cased[index].Group])
                yield return (variant, variant);
        }
    }

    private static int[][] FindGroups() =>
        [
            .. Enumerable
                .Range(0, End)
                .Where(Rune.IsValid)
                .Select(character => (Character: character, Folded: Fold(new Rune(character))))
                .Where(pair => pair.Character != pair.Folded)
                .GroupBy(pair => pair.Folded, pair => pair.Character)
                .Select(group => (int[])[group.Key, .. group]),
        ];

    /// <summary>
    /// Returns the same character for all that differ only in case: some have the same capital, and some capitals the same small one. .NET
    /// leaves the long s out, whose capital is an ASCII letter.
    /// </summary>
    private static int Fold(Rune character) => character.Value == 'ſ' ? 's' : Rune.ToLowerInvariant(Rune.ToUpperInvariant(character)).Value;
}
