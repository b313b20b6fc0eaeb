package web

import "strings"

// VaryByAccept tells caches that the answer depends on the header Accept.
func (req *Request) VaryByAccept() {
	req.variesByAccept = true
	req.SetVary()
}

// AsksForJSON reports whether Accept names application/json, and gives no other type a higher weight (RFC 9110, section
// 12.5.1). So "application/json, */*" gives true, and "*/*" gives false.
func (req *Request) AsksForJSON() bool {
	jsonWeight, topWeight := 0.0, 0.0
	for _, value := range req.HTTP.Header["Accept"] {
		for element := range strings.SplitSeq(value, ",") {
			mediaType, _, _ := strings.Cut(element, ";")
			weight := 1.0
			if _, last, _ := strings.CutLast(element, ";"); strings.HasPrefix(strings.ToLower(Trim(last)), "q=") {
				weight = qValue(last)
			}

			topWeight = max(topWeight, weight)
			if strings.EqualFold(Trim(mediaType), ApplicationJSON[0]) {
				jsonWeight = max(jsonWeight, weight)
			}
		}
	}
	return jsonWeight > 0 && jsonWeight == topWeight
}
