package gate

// opcode is an instruction's number, that of a prefixed one with the prefix in
// the upper byte.
type opcode uint16

const (
	prefixMisc   = 0xfc
	prefixVector = 0xfd
)

const (
	opUnreachable  opcode = 0x00
	opBlock        opcode = 0x02
	opLoop         opcode = 0x03
	opIf           opcode = 0x04
	opElse         opcode = 0x05
	opEnd          opcode = 0x0b
	opBr           opcode = 0x0c
	opBrIf         opcode = 0x0d
	opBrTable      opcode = 0x0e
	opReturn       opcode = 0x0f
	opCall         opcode = 0x10
	opCallIndirect opcode = 0x11
	opSelect       opcode = 0x1b
	opSelectTyped  opcode = 0x1c
	opLocalGet     opcode = 0x20
	opLocalSet     opcode = 0x21
	opLocalTee     opcode = 0x22
	opGlobalGet    opcode = 0x23
	opGlobalSet    opcode = 0x24
	opTableGet     opcode = 0x25
	opTableSet     opcode = 0x26
	opMemorySize   opcode = 0x3f
	opMemoryGrow   opcode = 0x40
	opI32Const     opcode = 0x41
	opI64Const     opcode = 0x42
	opF32Const     opcode = 0x43
	opF64Const     opcode = 0x44
	opI32Eqz       opcode = 0x45
	opI32Eq        opcode = 0x46
	opI32LtS       opcode = 0x48
	opI32LtU       opcode = 0x49
	opI32GtU       opcode = 0x4b
	opI32GeS       opcode = 0x4e
	opI32GeU       opcode = 0x4f
	opI64Eq        opcode = 0x51
	opI64LtS       opcode = 0x53
	opI64LeU       opcode = 0x58
	opI64GeU       opcode = 0x5a
	opI32Clz       opcode = 0x67
	opI32Ctz       opcode = 0x68
	opI32Popcnt    opcode = 0x69
	opI32Add       opcode = 0x6a
	opI32Sub       opcode = 0x6b
	opI32Mul       opcode = 0x6c
	opI32DivS      opcode = 0x6d
	opI32DivU      opcode = 0x6e
	opI32RemS      opcode = 0x6f
	opI32RemU      opcode = 0x70
	opI32And       opcode = 0x71
	opI32Or        opcode = 0x72
	opI32ShrU      opcode = 0x76
	opI64Clz       opcode = 0x79
	opI64Ctz       opcode = 0x7a
	opI64Add       opcode = 0x7c
	opI64Sub       opcode = 0x7d
	opI64Mul       opcode = 0x7e
	opI64DivS      opcode = 0x7f
	opI64DivU      opcode = 0x80
	opI64RemS      opcode = 0x81
	opI64RemU      opcode = 0x82
	opI64And       opcode = 0x83
	opI64Or        opcode = 0x84
	opI64Shl       opcode = 0x86
	opF32Copysign  opcode = 0x98
	opF64Copysign  opcode = 0xa6
	opI64ExtendU   opcode = 0xad
	opRefNull      opcode = 0xd0
	opRefFunc      opcode = 0xd2

	opF32ConvertI64U    opcode = 0xb5
	opF64ConvertI64U    opcode = 0xba
	opI32ReinterpretF32 opcode = 0xbc
	opI64ReinterpretF64 opcode = 0xbd
	opF32ReinterpretI32 opcode = 0xbe
	opF64ReinterpretI64 opcode = 0xbf

	opMemoryInit opcode = prefixMisc<<8 | 0x08
	opDataDrop   opcode = prefixMisc<<8 | 0x09
	opMemoryCopy opcode = prefixMisc<<8 | 0x0a
	opMemoryFill opcode = prefixMisc<<8 | 0x0b
	opTableInit  opcode = prefixMisc<<8 | 0x0c
	opElemDrop   opcode = prefixMisc<<8 | 0x0d
	opTableCopy  opcode = prefixMisc<<8 | 0x0e
	opTableGrow  opcode = prefixMisc<<8 | 0x0f
	opTableSize  opcode = prefixMisc<<8 | 0x10
	opTableFill  opcode = prefixMisc<<8 | 0x11

	opV128Const    opcode = prefixVector<<8 | 0x0c
	opI8x16Shuffle opcode = prefixVector<<8 | 0x0d
	opV128Or       opcode = prefixVector<<8 | 0x50
	opI64x2Bitmask opcode = prefixVector<<8 | 0xc4
)

// shape says what follows an opcode.
type shape uint8

const (
	unknown      shape = iota // not an instruction that a guest may use
	bare                      // nothing
	blockType                 // the type of a block
	label                     // how many blocks to leave
	labels                    // several of them
	index                     // of something that the opcode implies
	twoIndices                // of two such things
	memoryAccess              // alignment and offset
	memoryLane                // the same and a lane
	lane                      // of a vector
	constant32                // a signed number
	constant64                // a signed number
	raw                       // bytes, as many as rawSize says
	types                     // value types
	heapType                  // a reference type
)

// shapeOf knows WebAssembly 2.0. What came later, such as tail calls, threads
// and exceptions, is unknown: the meters would have to know it first.
func shapeOf(op opcode) shape {
	switch op >> 8 {
	case prefixMisc:
		return miscShape(byte(op))
	case prefixVector:
		return vectorShape(byte(op))
	}
	return plainShape(byte(op))
}

func plainShape(op byte) shape {
	switch {
	case op <= 0x01, op == 0x05, op == 0x0b, op == 0x0f, op == 0x1a, op == 0x1b, 0x45 <= op && op <= 0xc4, op == 0xd1:
		return bare
	case 0x02 <= op && op <= 0x04:
		return blockType
	case op == 0x0c, op == 0x0d:
		return label
	case op == 0x0e:
		return labels
	case op == 0x10, 0x20 <= op && op <= 0x26, op == 0x3f, op == 0x40, op == 0xd2:
		return index
	case op == 0x11:
		return twoIndices
	case 0x28 <= op && op <= 0x3e:
		return memoryAccess
	case op == 0x41:
		return constant32
	case op == 0x42:
		return constant64
	case op == 0x43, op == 0x44:
		return raw
	case op == 0x1c:
		return types
	case op == 0xd0:
		return heapType
	}
	return unknown
}

func miscShape(op byte) shape {
	switch {
	case op <= 0x07:
		return bare
	case op == 0x08, op == 0x0a, op == 0x0c, op == 0x0e:
		return twoIndices
	case op <= 0x11:
		return index
	}
	return unknown
}

func vectorShape(op byte) shape {
	switch op {
	case 0x0c, 0x0d:
		return raw
	case 0x9a, 0xa2, 0xa5, 0xa6, 0xaf, 0xb0, 0xb2, 0xb3, 0xb4, 0xbb, 0xc2, 0xc5, 0xc6, 0xcf, 0xd0, 0xd2, 0xd3, 0xd4, 0xe2, 0xee:
		return unknown // never assigned
	}
	switch {
	case op <= 0x0b, op == 0x5c, op == 0x5d:
		return memoryAccess
	case 0x54 <= op && op <= 0x5b:
		return memoryLane
	case 0x15 <= op && op <= 0x22:
		return lane
	}
	return bare
}

// rawSize is how many bytes a constant has.
func rawSize(op opcode) int {
	switch op {
	case opF32Const:
		return 4
	case opF64Const:
		return 8
	}
	return 16
}
