package quick

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Prices and quantities stay in the title. The parser recognises them so that their digits are never a date or a time.

// asideCore is the core of a word that stays in the title and may follow a schedule: a price, or an attribute such as project:home.
const asideCore = "\x02"

const (
	// amountForm matches 12, 12,50, 1.200,-, 1'200.00, 1.2k and 10-20.
	amountForm = `\d+(?:[.,'’]\d+)*(?:[.,][-–]{1,2}|k|[-–]\d+(?:[.,]\d+)*)?`
	// currencyForm matches a sign such as € or US$, a code or a name. Codes that are common words are left out.
	currencyForm = `(?:[a-z]{0,2}\p{Sc}|eur|euros?|usd|dollars?|bucks|gbp|pounds?|quid|chf|sfr|franken|francs?|cad|aud|nzd|sgd|hkd|jpy|yen|円|cny|rmb|yuan|元|` +
		`krw|inr|rs|rupees?|sek|nok|dkk|isk|kr|kronen|kronor|kroner|pln|zł|zloty|czk|kč|huf|uah|ils|aed|brl|reais|mxn|pesos?|zar|cents?)\.?`
	perForm = `(?:/\pL+)?` // $9/month
)

var (
	isFigure   = regexp.MustCompile(`^` + amountForm + perForm + `$`).MatchString
	isCurrency = regexp.MustCompile(`^` + currencyForm + perForm + `$`).MatchString
	isPrice    = regexp.MustCompile(`^[-=]?(?:` + currencyForm + amountForm + `|` + amountForm + currencyForm + `)` +
		perForm + `$`).MatchString

	// approximations are the words that may stand between a schedule and its price.
	approximations = set("ca circa approx approximately around roughly etwa je max each")
	// measures are the words that make the number before them a quantity.
	measures = set(`
		cup tsp tbsp teaspoon tablespoon oz ounce lb pound g gram kg kilo mg ml cl dl l liter litre pint quart
		gallon gal inch inche ft foot mile mm cm m km meter metre stick can jar bottle bunch pack packet bag loaf
		clove slice dozen el tl esslöffel teelöffel tasse tassen becher bund dose dosen päckchen packung pck pfund
		gramm glas flasche würfel zoll litro taza cucharada cuillère cuillere`)
)

// bareWord returns word i in lower case and without the punctuation around it, or "" if there is none or it is literal.
func (l *line) bareWord(i int) string {
	if i < 0 || i >= len(l.words) || l.words[i].literal {
		return ""
	}
	w := l.words[i]
	return strings.ToLower(strings.TrimRight(strings.TrimLeft(l.text[w.from:w.to], opening), closing))
}

// markPrices finds prices such as "$12", "EUR 12" and "12 euros". It replaces the normalised form of their words with
// asideCore, so that their digits are never read as a date or a time.
func (l *line) markPrices() {
	for i := 0; i < len(l.words); i++ {
		word := l.bareWord(i)
		if !strings.ContainsAny(word, "0123456789") {
			continue
		}

		first, last := i, i
		isCurrencyAt := func(j int) bool {
			neighbour := l.bareWord(j)
			if neighbour == "" || l.words[j].core == asideCore {
				return false
			}
			return isCurrency(neighbour) || isFrancs(neighbour, word)
		}
		isAmountAt := func(j int) bool { return isFigure(l.bareWord(j)) && l.standsAlone(j) }
		switch {
		case isPrice(word): // $12
		case !isFigure(word):
			continue
		case isCurrencyAt(i-1) && l.standsAlone(i): // EUR 12, but not "USD 15 March"
			first--
		case isCurrencyAt(i+1) && !l.endsPhrase(i) && !isAmountAt(i+2): // 12 euros, but not "at 9 Euro Disney" or "9 EUR 12"
			last++
		default:
			continue
		}

		for j := first; j <= last; j++ {
			l.words[j].core = asideCore
		}
		i = last
	}
}

// isFrancs reports whether a word beside a number is "Fr." for francs. Beside a time or a date it means Friday.
func isFrancs(word, number string) bool {
	if word != "fr" || !onlyAmount(number) {
		return false
	}
	return !dottedDay(number) || strings.HasSuffix(number, "-")
}

// standsAlone reports whether the number at word i begins no date or time, as it does in "Buy USD 15 March".
func (l *line) standsAlone(i int) bool {
	core := l.words[i].core
	next := l.bareWord(i + 1)
	_, span := spanUnits[strings.TrimSuffix(next, "s")]
	return !strings.HasSuffix(core, ".") && !(strings.Count(core, ".") == 2 && len(core) != len("1.200.000")) &&
		months[next] == 0 && !amOrPM[next] && next != "uhr" && !span
}

// endsPhrase reports whether the number at word i belongs to the words before it, as in "at 9 Euro Disney" and "Dec 19 Euro trip".
func (l *line) endsPhrase(i int) bool {
	before := l.bareWord(i - 1)
	_, isDay := parseDayNumber(l.words[i].core)
	return before == "at" || before == "um" || isDay && months[before] != 0 && !startsWithDigit(l.bareWord(i-2))
}

// onlyAmount reports whether a word is a number that cannot be a time or a date: 49.99 or 1,200, but not 12, 8.30 or 1200.
func onlyAmount(word string) bool {
	_, _, clock := parseClockDigits(word, "am")
	digits := strings.TrimRight(word, ".,-–")
	return len(word) > 2 && isFigure(word) && !clock && !looksLikeDate(digits) && !strings.ContainsAny(digits, "-–")
}

// beforePrice reports whether the date phrases r are followed, at word i, by a price or an attribute that ends the
// clause, as in "Rent monthly $900". After a repeat, an amount needs no currency.
func (l *line) beforePrice(words []string, r *run, i int) bool {
	if approximations[words[i]] { // approx $900
		i++
	}
	start := i
	afterRepeat := r.freq != "" && !r.mayBeTitle               // "every month", but not a possible adjective such as "monthly"
	if afterRepeat && i < len(words) && onlyAmount(words[i]) { // such as 49.99, which is no time or date
		i++
	}
	isSkipped := func(word string) bool { return word == asideCore || word == "" } // a price, an attribute or a symbol
	for i < len(words) && isSkipped(words[i]) {
		i++
	}
	if i == start { // no price or attribute was found
		return false
	}
	if i == len(words) || clauseStarters[words[i]] || words[i] == "-" || l.commaAfter(i-1) || l.isFinalVerb(i) {
		return true
	}
	_, phraseLen := reading{opts: r.opts}.readLongest(words[i:])
	return i+phraseLen == len(words) // only more date phrases follow
}

// numberRemark returns a remark if the line ends with a repeat and a number that may be an amount or a time.
func numberRemark(words []string, runs []run) string {
	if len(runs) == 0 {
		return ""
	}
	r := &runs[len(runs)-1]
	last := words[len(words)-1]
	if r.freq == "" || r.mayBeTitle || r.to != len(words)-1 || !isFigure(last) {
		return ""
	}
	return fmt.Sprintf("%s can be an amount or a time, so the text was kept as typed: add a currency, or write \"at\" before a time", last)
}

// isQuantity reports whether word i is a fraction or a decimal number, although it has the form of a date. That is so
// before a measure, as in "1/2 cup". Halves, thirds, quarters and eighths also count at the beginning of a line, unless
// a time or a separator follows.
func (l *line) isQuantity(words []string, i int) bool {
	next := wordAt(words, i+1)
	if !startsWithDigit(words[i]) {
		return false
	}
	writtenAsDate := words[i][0] == '0' || strings.HasSuffix(words[i], ".") // 01/2 or 1.2.
	separators := strings.Count(words[i], "/") + strings.Count(words[i], ".")
	if writtenAsDate || separators != 1 || l.commaAfter(i) {
		return false
	}
	if measures[strings.TrimSuffix(next, "s")] {
		return true
	}
	above, below, _ := strings.Cut(words[i], "/")
	numerator, _ := strconv.Atoi(above)
	denominator := map[string]int{"2": 2, "3": 3, "4": 4, "8": 8}[below] // 0 for any other, which fails below
	startsLine := !strings.ContainsFunc(strings.Join(words[:i], ""), func(c rune) bool { return c != '-' })
	inLowestTerms := denominator == 3 || numerator%2 == 1 // nobody writes 2/4 for a half, so that is a date
	return startsLine && next != "-" && numerator < denominator && inLowestTerms
}
