using System.Globalization;

namespace Moldau.Coordinators.Patterns;

/// <summary>Finds the characters of a general category or a script of Unicode, as in <c>\pN</c> and <c>\p{Greek}</c>.</summary>
internal static class UnicodeSets
{
    private const int MaxCodePoint = 0x10FFFF;

    /// <summary>The abbreviations in the order of <see cref="UnicodeCategory"/>. Unassigned code points have none in RE2.</summary>
    private static readonly string[] CategoryNames =
    [
        .. "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So".Split(' '),
    ];

    /// <summary>.NET does not know the scripts of characters. These are the ranges of Unicode 13 for common ones.</summary>
    private static readonly Dictionary<string, string> ScriptRanges = new()
    {
        ["Arabic"] =
            "600-604 606-60B 60D-61A 61C 61E 620-63F 641-64A 656-66F 671-6DC 6DE-6FF 750-77F 8A0-8B4 8B6-8C7 8D3-8E1 "
            + "8E3-8FF FB50-FBC1 FBD3-FD3D FD50-FD8F FD92-FDC7 FDF0-FDFD FE70-FE74 FE76-FEFC 10E60-10E7E 1EE00-1EE03 "
            + "1EE05-1EE1F 1EE21-1EE22 1EE24 1EE27 1EE29-1EE32 1EE34-1EE37 1EE39 1EE3B 1EE42 1EE47 1EE49 1EE4B 1EE4D-1EE4F "
            + "1EE51-1EE52 1EE54 1EE57 1EE59 1EE5B 1EE5D 1EE5F 1EE61-1EE62 1EE64 1EE67-1EE6A 1EE6C-1EE72 1EE74-1EE77 "
            + "1EE79-1EE7C 1EE7E 1EE80-1EE89 1EE8B-1EE9B 1EEA1-1EEA3 1EEA5-1EEA9 1EEAB-1EEBB 1EEF0-1EEF1",
        ["Cyrillic"] = "400-484 487-52F 1C80-1C88 1D2B 1D78 2DE0-2DFF A640-A69F FE2E-FE2F",
        ["Greek"] =
            "370-373 375-377 37A-37D 37F 384 386 388-38A 38C 38E-3A1 3A3-3E1 3F0-3FF 1D26-1D2A 1D5D-1D61 1D66-1D6A 1DBF "
            + "1F00-1F15 1F18-1F1D 1F20-1F45 1F48-1F4D 1F50-1F57 1F59 1F5B 1F5D 1F5F-1F7D 1F80-1FB4 1FB6-1FC4 1FC6-1FD3 "
            + "1FD6-1FDB 1FDD-1FEF 1FF2-1FF4 1FF6-1FFE 2126 AB65 10140-1018E 101A0 1D200-1D245",
        ["Han"] =
            "2E80-2E99 2E9B-2EF3 2F00-2FD5 3005 3007 3021-3029 3038-303B 3400-4DBF 4E00-9FFC F900-FA6D FA70-FAD9 "
            + "16FF0-16FF1 20000-2A6DD 2A700-2B734 2B740-2B81D 2B820-2CEA1 2CEB0-2EBE0 2F800-2FA1D 30000-3134A",
        ["Hangul"] =
            "1100-11FF 302E-302F 3131-318E 3200-321E 3260-327E A960-A97C AC00-D7A3 D7B0-D7C6 D7CB-D7FB FFA0-FFBE FFC2-FFC7 "
            + "FFCA-FFCF FFD2-FFD7 FFDA-FFDC",
        ["Hebrew"] = "591-5C7 5D0-5EA 5EF-5F4 FB1D-FB36 FB38-FB3C FB3E FB40-FB41 FB43-FB44 FB46-FB4F",
        ["Hiragana"] = "3041-3096 309D-309F 1B001-1B11E 1B150-1B152 1F200",
        ["Katakana"] = "30A1-30FA 30FD-30FF 31F0-31FF 32D0-32FE 3300-3357 FF66-FF6F FF71-FF9D 1B000 1B164-1B167",
        ["Latin"] =
            "41-5A 61-7A AA BA C0-D6 D8-F6 F8-2B8 2E0-2E4 1D00-1D25 1D2C-1D5C 1D62-1D65 1D6B-1D77 1D79-1DBE 1E00-1EFF 2071 "
            + "207F 2090-209C 212A-212B 2132 214E 2160-2188 2C60-2C7F A722-A787 A78B-A7BF A7C2-A7CA A7F5-A7FF AB30-AB5A "
            + "AB5C-AB64 AB66-AB69 FB00-FB06 FF21-FF3A FF41-FF5A",
        ["Thai"] = "E01-E3A E40-E5B",
    };

    private static readonly Dictionary<string, CharacterSet> Categories = FindCategories();

    /// <summary>Gets the names of the scripts, for messages.</summary>
    public static IEnumerable<string> ScriptNames => ScriptRanges.Keys;

    /// <summary>Returns the set with a name; null if it is unknown.</summary>
    public static CharacterSet? Find(string name)
    {
        if (Categories.TryGetValue(name, out CharacterSet? category))
            return category;
        return ScriptRanges.TryGetValue(name, out string? ranges) ? CharacterSet.Of(ranges.Split(' ').Select(ParseRange)) : null;
    }

    private static (int First, int Last) ParseRange(string text)
    {
        int[] ends = [.. text.Split('-').Select(end => int.Parse(end, NumberStyles.HexNumber))];
        return (ends[0], ends[^1]);
    }

    private static Dictionary<string, CharacterSet> FindCategories()
    {
        var ranges = new List<(int First, int Last)>[CategoryNames.Length + 1];
        for (int category = 0; category < ranges.Length; category++)
            ranges[category] = [];
        for (int character = 0, start = 0; character <= MaxCodePoint; character++)
        {
            UnicodeCategory category = CharUnicodeInfo.GetUnicodeCategory(character);
            if (character < MaxCodePoint && category == CharUnicodeInfo.GetUnicodeCategory(character + 1))
                continue;
            ranges[(int)category].Add((start, character));
            start = character + 1;
        }

        Dictionary<string, CharacterSet> sets = new() { ["Any"] = CharacterSet.All };
        foreach ((string name, List<(int First, int Last)> category) in CategoryNames.Zip(ranges))
            sets[name] = CharacterSet.Of(category);
        // One letter stands for all categories that begin with it.
        foreach (IGrouping<char, string> names in CategoryNames.GroupBy(name => name[0]))
            sets[names.Key.ToString()] = CharacterSet.Union(names.Select(name => sets[name]));
        return sets;
    }
}
